/** The file that a mini app hands to its chat. */

/** The types by which a chat shows or plays a file, and by which others open the usual exports. */
const TYPES = new Map(Object.entries({
  png: 'image/png', jpg: 'image/jpeg', jpeg: 'image/jpeg', gif: 'image/gif', webp: 'image/webp', avif: 'image/avif', svg: 'image/svg+xml',
  mp3: 'audio/mpeg', ogg: 'audio/ogg', opus: 'audio/ogg', wav: 'audio/wav', m4a: 'audio/mp4', mp4: 'video/mp4', webm: 'video/webm',
  txt: 'text/plain', md: 'text/markdown', csv: 'text/csv', ics: 'text/calendar', vcf: 'text/vcard', json: 'application/json', pdf: 'application/pdf', zip: 'application/zip',
}))

/** As with a file from the disk, its name says what it is. Where it does not, the app may. */
export function fileOf(value: unknown): File | null {
  const { name, blob } = (value ?? {}) as { name?: unknown; blob?: unknown }
  if (typeof name !== 'string' || !(blob instanceof Blob)) return null
  return new File([blob], name, { type: TYPES.get(name.slice(name.lastIndexOf('.') + 1).toLowerCase()) ?? blob.type })
}
