/** Returns a lookup, by name, of the fields of a submitted form. */
export function fieldsOf(event: Event): (name: string) => string {
  const fields = new FormData(event.currentTarget as HTMLFormElement);
  return (name) => {
    const value = fields.get(name);
    return typeof value === 'string' ? value : '';
  };
}
