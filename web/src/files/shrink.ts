/** Scales photos down to one letter, so that the node needs no reduced copy of them. */
import { ApiError } from '../api/request'
import { t } from '../words/words'
import { canvasIsTrue, encode, longerSide, scaled } from './canvas'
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

const jpegName = (name: string) => name.replace(/\.\w+$/u, '') + '.jpg'

/** Returns the largest JPEG of a photo that fits into a letter, or null. */
async function scaleDown(photo: Blob): Promise<{ content: Blob; width: number; height: number } | null> {
  const picture = await pixelsOf(photo)
  const sides = sidesToTry(picture)
  const largest = scaled(picture, Math.max(...sides), 'image/jpeg')
  picture.close()
  for (const side of sides) {
    const canvas = side === longerSide(largest) ? largest : scaled(largest, side, 'image/jpeg')
    // oxlint-disable-next-line no-await-in-loop
    const content = await encode(canvas, 'image/jpeg', QUALITY)
    if (content !== null && content.size <= MAILED_PHOTO) return { content, width: canvas.width, height: canvas.height }
  }
  return null
}

async function makeCopy(photo: File): Promise<File | null> {
  const smaller = (await canvasIsTrue()) ? await scaleDown(photo) : null
  return smaller === null ? null : new File([smaller.content], jpegName(photo.name), { type: 'image/jpeg' })
}

const copies = new WeakMap<File, Promise<File | null>>()
/** Photos take turns, so that only one is decoded at a time. */
let lastCopy: Promise<File | null> = Promise.resolve(null)

/** Returns the cached smaller copy of an attached photo; null if this browser cannot read the photo, or would spoil it. */
export function scaledCopy(photo: File): Promise<File | null> {
  const cached = copies.get(photo)
  if (cached !== undefined) return cached
  lastCopy = lastCopy.then(() => makeCopy(photo)).catch(() => null)
  copies.set(photo, lastCopy)
  return lastCopy
}

/** Scales a photo down to one letter. It rejects any other file of more than `limit` bytes, with an error that names the limit. */
export async function shrink(file: Prepared, limit: number): Promise<Prepared> {
  const mayScale = file.original !== true && isScalable(file)
  // A browser that resists fingerprinting would spoil the photo. The node then mails a reduced copy.
  if (mayScale && !(await canvasIsTrue().catch(() => false))) return file
  const smaller = mayScale ? await scaleDown(file.content).catch(() => null) : null
  if (smaller === null && file.content.size > limit) throw new ApiError({ code: 'bad-input', title: t('Not sent'), detail: tooLargeText(limit) })
  return smaller === null ? file : { ...file, ...smaller, name: jpegName(file.name), type: 'image/jpeg' }
}
