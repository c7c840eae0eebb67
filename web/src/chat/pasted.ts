/** Chooses among the forms in which the clipboard offers what was copied. */

type Clipboard = Pick<DataTransfer, 'types' | 'getData'> & { files: Iterable<File> }

/** A path, or the address of a file or a picture. */
const PLACE = /^(?:[a-z][a-z\d+-]*:[/\\]|data:|blob:|[/\\])/iu
/** So much markup is more than a picture with its attributes. */
const MARKUP_LIMIT = 20_000

function isOnlyPicture(html: string): boolean {
  const markup = html.replace(/data:[^\s"']+/gu, '')
  return markup.length < MARKUP_LIMIT && /<img\b/iu.test(markup) && markup.replace(/<!--.*?-->|<(head|style)\b.*?<\/\1>|<[^<>]*>|&nbsp;/gisu, '').trim() === ''
}

/** File managers offer the names or paths of files as text too. Some leave out the ending, and some put words of their own first. */
function namesFiles(text: string, files: readonly File[]): boolean {
  const last = text.slice(text.lastIndexOf('\n') + 1).trim().normalize()
  return PLACE.test(last) || files.some(({ name }) => [name, name.replace(/\.[^.]*$/u, '')].some((form) => last.split('\r').includes(form.normalize())))
}

/** Returns the files that the user has copied; none if they only picture a copied text, as those of office programs do. */
export function pastedFiles(clipboard: Clipboard): File[] {
  const files = [...clipboard.files]
  const text = clipboard.getData('text/plain').replaceAll('\uFFFC', '').trim() // U+FFFC stands for a picture
  if (files.length === 0 || text === '') return files
  const html = clipboard.getData('text/html')
  if (html !== '') return isOnlyPicture(html) ? files : []
  if (clipboard.types.includes('text/rtf')) return []
  return namesFiles(text, files) || files.some(({ type }) => !type.startsWith('image/')) ? files : []
}
