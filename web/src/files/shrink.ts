/** Makes a file fit the limit of a node that sends only by mail. */
import { ApiError } from '../api/request'
import { t } from '../words/words'
import { canvasIsTrue, encode, scaled } from './canvas'
import { isScalable, MAILED_PHOTO, tooLargeText } from './limit'
import { pixelsOf, type Prepared } from './prepare'

/** Areas in pixels. The first at which a photo fits is taken. Limiting the area keeps long screenshots legible. */
const AREAS = [2048 * 1536, 1600 * 1200, 1280 * 960, 1024 * 768, 800 * 600, 512 * 384]
/** Not every browser has a longer canvas. */
const MAX_SIDE = 16_384
const QUALITY = 0.8

/** Returns the longer sides at which to try a picture, the largest first. */
export function sidesToTry({ width, height }: Pick<ImageBitmap, 'width' | 'height'>): number[] {
  const longer = Math.max(width, height)
  return [...new Set(AREAS.map((area) => Math.min(Math.round(longer * Math.sqrt(area / width / height)), longer, MAX_SIDE)))]
}

async function scaleDown(photo: Prepared, limit: number): Promise<Prepared | null> {
  const picture = await pixelsOf(photo.content)
  for (const side of sidesToTry(picture)) {
    const canvas = scaled(picture, side, 'image/jpeg')
    // oxlint-disable-next-line no-await-in-loop
    const content = await encode(canvas, 'image/jpeg', QUALITY)
    if (content === null || content.size > limit) continue
    return { ...photo, name: photo.name.replace(/\.\w+$/u, '') + '.jpg', type: 'image/jpeg', content, width: canvas.width, height: canvas.height }
  }
  return null
}

/** Scales a photo down to one letter. It rejects any other file of more than `limit` bytes, with an error that names the limit. */
export async function shrink(file: Prepared, limit: number): Promise<Prepared> {
  const mayScale = file.original !== true && isScalable(file)
  // A browser that resists fingerprinting would spoil the photo. The node then mails a reduced copy.
  if (mayScale && !(await canvasIsTrue().catch(() => false))) return file
  const smaller = mayScale ? await scaleDown(file, MAILED_PHOTO).catch(() => null) : null
  if (smaller === null && file.content.size > limit) throw new ApiError({ code: 'bad-input', title: t('Not sent'), detail: tooLargeText(limit) })
  return smaller ?? file
}
