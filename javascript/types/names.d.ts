/**
 * Return a name without folders, and without characters that hide its true ending.
 * @param {string} given
 */
export function plainFileName(given: string): string;
export function plainLine(text: string): string;
export function shortId(id: string, { tenantPrefix }: {
    tenantPrefix: string;
}): string;
