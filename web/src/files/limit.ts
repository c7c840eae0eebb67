/** How large a file may be, and which photos are scaled down. In a browser without a server, files go only by mail. */
import { can, carriesLargeFiles } from '../state/capabilities'
import type { State } from '../state/state'
import { t } from '../words/words'
import { LARGEST, sizeText } from './size'

/** The largest file that travels through a mailbox: demes.MaxMailedInParts. */
export const MAX_MAILED = 2 * 1024 ** 2
/** What a photo is scaled down to, so that it takes one letter: demes.MaxMailedFile. */
export const MAILED_PHOTO = 256 * 1024

export const fileLimit = (state: State, chat: string) => (carriesLargeFiles(state, state.rooms[chat]?.chat) ? LARGEST : MAX_MAILED)

/** Reports whether a file is a picture that the page can scale down. Many systems know no type for HEIC. */
export const isScalable = ({ name, type }: Pick<File, 'name' | 'type'>) => /^image\/(jpeg|png|webp|bmp|avif|hei[cf])$/u.test(type) || /\.hei[cf]$/iu.test(name)

/** Reports whether photos are scaled down by default: in the browser app, whose node has one thread and little memory. */
export const scalesPhotos = (state: State) => !can(state, 'connections')

/** Reports whether a photo can travel with all its pixels. HEIC then becomes a JPEG, whose size is not known before. */
export function fitsInFullSize({ name, type, size }: File, limit: number): boolean {
  const isHeic = /^image\/hei[cf]$/u.test(type) || /\.hei[cf]$/iu.test(name)
  return limit === LARGEST || (size <= limit && !isHeic)
}

/** Reports whether the browser app tries to send a smaller copy in place of a file. */
export function isScaledDown({ file, original, fullSize }: { file: File; original: boolean; fullSize: boolean }, limit: number): boolean {
  const keepsSize = original || (fullSize && fitsInFullSize(file, limit))
  return !keepsSize && isScalable(file) && file.size > MAILED_PHOTO
}

/** Reports whether a file cannot be sent. A photo is scaled down for the mailbox, unless the user wants the original. */
export function isTooLarge({ file, original }: { file: File; original: boolean }, limit: number): boolean {
  return file.size > (original || !isScalable(file) ? limit : LARGEST)
}

/** The largest photo that the node decodes: demes.MaxPhoto. */
const MAX_PHOTO = 32 * 1024 ** 2

const isReadByNode = (type: string) => /^image\/(jpeg|png|webp|gif)$/u.test(type)

/** Returns how many bytes of a file have to travel by mail. A picture goes as a smaller copy, if the node or the page can read it. */
export function sizeByMail({ file, original }: { file: File; original: boolean }, limit: number): number {
  const isConverted = !isReadByNode(file.type) && file.type !== 'image/avif'
  const isEncodedByPage = !original && isScalable(file) && (isConverted || file.size > limit)
  return isEncodedByPage ? MAILED_PHOTO : forwardedSizeByMail(file)
}

/** Like `sizeByMail`, for a file of a message that is forwarded. */
export function forwardedSizeByMail({ type, size }: Pick<File, 'type' | 'size'>): number {
  return isReadByNode(type) && size <= MAX_PHOTO ? MAILED_PHOTO : size
}

export function tooLargeText(limit: number): string {
  if (limit === LARGEST) return t('Too large: a file can have up to 2 GB.')
  return `${t('Too large: in a browser, a file can have up to {size}.', { size: sizeText(limit) })} ${t('A chat with its own server takes larger ones.')}`
}
