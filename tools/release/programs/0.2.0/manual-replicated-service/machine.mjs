export class Counter {
  total = 0;
  highest = 0;
  validate(amount) {
    if (!Number.isInteger(amount)) throw new Error('the amount must be an integer');
  }
  apply(amount) {
    this.total += amount;
    this.highest = Math.max(this.highest, this.total);
    return this.total;
  }
  snapshot() {
    return { total: this.total };
  }
  restore({ total }) {
    this.total = total;
  }
}
