/** What stands in the fields of a form that was sent, by their names. */
export function fieldsOf(event: Event): (name: string) => string {
  const fields = new FormData(event.currentTarget as HTMLFormElement);
  return (name) => {
    const value = fields.get(name);
    return typeof value === 'string' ? value : '';
  };
}
