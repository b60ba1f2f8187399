/** The advice that ends every message about something that a service was denied. */
export function howToAllow(service: string): string {
  return `if it is safe for the test to change things outside the run, pass --allow-outside ${service} (in a test file: allowOutside)`;
}
