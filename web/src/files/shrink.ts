/** Makes a file fit the limit of a node that sends only by mail. */
import { ApiError } from '../api/request'
import { t } from '../words/words'
import { canvasIsTrue, encode, longerSide, scaled } from './canvas'
import { isScalable, MAILED_PHOTO, tooLargeText } from './limit'
import { pixelsOf, type Prepared } from './prepare'

/** The longer side of a photo in pixels. The first at which it fits is taken. */
const SIDES = [2048, 1600, 1280, 1024, 800, 512]
const QUALITY = 0.8

async function scaleDown(photo: Prepared, limit: number): Promise<Prepared | null> {
  const picture = await pixelsOf(photo.content)
  for (const side of new Set(SIDES.map((each) => Math.min(each, longerSide(picture))))) {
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
