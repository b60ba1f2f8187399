/** The end of every message about something that a service was kept from. */
export function howToAllow(service: string): string {
  return `if the test may change what lies outside it, pass --allow-outside ${service} (in a test file: allowOutside)`;
}
