/** Scales photos down, if possible to one letter, so that the node needs no reduced copy of them. They keep their transparency. */
import { ApiError } from '../api/request'
import { t } from '../words/words'
import { isAnimated } from './animation'
import { canvasIsTrue, canWrite, encode, hasTransparency, longerSide, scaled } from './canvas'
import { isScalable, MAILED_PHOTO, MAX_MAILED, tooLargeText } from './limit'
import { pixelsOf, type Prepared } from './prepare'

/** Areas in pixels. The first at which a photo fits is taken. Limiting the area keeps long screenshots legible. */
const AREAS = [2048 * 1536, 1600 * 1200, 1280 * 960, 1024 * 768, 800 * 600, 512 * 384]
/** Not every browser has a longer canvas. */
const MAX_SIDE = 16_384
const QUALITY = 0.8

/** Where a chat carries large files, a photo keeps a longer side of so many pixels, whatever its bytes. */
const DETAILED_SIDE = 1600

/** Returns the longer sides at which to try a picture, the largest first. None is below `least`, unless the picture's is. */
export function sidesToTry({ width, height }: Pick<ImageBitmap, 'width' | 'height'>, least = 0): number[] {
  const longer = Math.max(width, height)
  const sideFor = (area: number) => Math.max(least, Math.round(longer * Math.sqrt(area / width / height)))
  return [...new Set(AREAS.map((area) => Math.min(sideFor(area), longer, MAX_SIDE)))]
}

const EXTENSIONS = { 'image/jpeg': '.jpg', 'image/webp': '.webp', 'image/png': '.png' }
type Format = keyof typeof EXTENSIONS

/** What leaves in place of a picture. */
export interface Copy {
  file: File
  width: number
  height: number
  losesAnimation: boolean
}

/** Safari writes no WebP. */
async function formatFor(photo: File, drawn: HTMLCanvasElement): Promise<Format> {
  if (photo.type === 'image/jpeg' || !hasTransparency(drawn)) return 'image/jpeg'
  return (await canWrite('image/webp')) ? 'image/webp' : 'image/png'
}

/**
 * Returns the largest copy of a picture that fits into a letter. A PNG of that size would be tiny, so it may have all that
 * travels by mail. If the chat carries large files, the smallest copy need not fit.
 * Returns null if the picture is best sent as it is, like an animation of up to `limit` bytes.
 */
async function scaleDown(photo: File, limit: number): Promise<Copy | null> {
  const losesAnimation = await isAnimated(photo)
  if (losesAnimation && photo.size <= limit) return null
  const picture = await pixelsOf(photo)
  const keepsDetail = limit > MAX_MAILED
  const sides = sidesToTry(picture, keepsDetail ? DETAILED_SIDE : 0)
  const largest = scaled(picture, Math.max(...sides), photo.type)
  picture.close()
  const type = await formatFor(photo, largest)
  const room = type === 'image/png' ? MAX_MAILED : MAILED_PHOTO
  if (photo.size <= room) return null
  for (const side of sides) {
    const canvas = side === longerSide(largest) ? largest : scaled(largest, side, type)
    // oxlint-disable-next-line no-await-in-loop
    const content = await encode(canvas, type, QUALITY)
    const isLastResort = keepsDetail && side === sides.at(-1)
    if (content === null || content.size > (isLastResort ? photo.size : room)) continue
    const file = new File([content], photo.name.replace(/\.\w+$/u, '') + EXTENSIONS[type], { type })
    return { file, width: canvas.width, height: canvas.height, losesAnimation }
  }
  return null
}

const copies = new WeakMap<File, { limit: number; copy: Promise<Copy | null> }>()
/** Photos take turns, so that only one is decoded at a time. */
let lastCopy: Promise<Copy | null> = Promise.resolve(null)

/** Returns the cached smaller copy of an attached photo; null if it goes as it is, as when this browser cannot read it, or would spoil it. */
export function scaledCopy(photo: File, limit: number): Promise<Copy | null> {
  const cached = copies.get(photo)
  if (cached?.limit === limit) return cached.copy
  lastCopy = lastCopy.then(async () => ((await canvasIsTrue()) ? scaleDown(photo, limit) : null)).catch(() => null)
  copies.set(photo, { limit, copy: lastCopy })
  return lastCopy
}

/** Scales a photo down to one letter. It rejects any other file of more than `limit` bytes, with an error that names the limit. */
export async function shrink(file: Prepared, limit: number): Promise<Prepared> {
  const mayScale = file.original !== true && isScalable(file)
  // A browser that resists fingerprinting would spoil the photo. The node then mails a reduced copy.
  if (mayScale && !(await canvasIsTrue().catch(() => false))) return file
  const copy = mayScale ? await scaleDown(new File([file.content], file.name, { type: file.type }), limit).catch(() => null) : null
  if (copy === null && file.content.size > limit) throw new ApiError({ code: 'bad-input', title: t('Not sent'), detail: tooLargeText(limit) })
  return copy === null ? file : { ...file, content: copy.file, name: copy.file.name, type: copy.file.type, width: copy.width, height: copy.height }
}
