/**
 * Prepares a file for sending. The preview is made here: no node ever decodes a picture. The node removes the place where a
 * photo or video was taken.
 */
import { brandOf, fromHeic, PHOTO_BYTES } from '../heic/heic'
import { firstFrame } from './frame'
import { mayHavePlace } from './place'
import type { Sound } from './waveform'

export interface Prepared extends Sound {
  name: string
  type: string
  content: Blob
  /** The node stores the exact bytes. Otherwise it removes the place. */
  original?: boolean
  preview?: string
  width?: number
  height?: number
}

/** The longer side of a preview, in pixels. */
const PREVIEW_SIDE = 320
/** A preview is part of the message, with the caption, the names and a little more: 16 KiB in all. */
const MESSAGE_BYTES = 16_000
/** What a file takes in its message besides the preview, if its name has the usual length. */
const FILE_BYTES = 400
const PREVIEW_BYTES = 11_000

/** Returns how large each preview may be in a message with so many files. */
export function previewRoom(files: number, caption: string): number {
  return Math.min(PREVIEW_BYTES, (MESSAGE_BYTES - new TextEncoder().encode(caption).length) / files - FILE_BYTES)
}
const QUALITY = 0.92

/** Some browsers change a canvas's colours by so much, which nobody sees. */
const UNSEEN_NOISE = 8

/** Returns null if the browser cannot write the format. It would write PNG instead, as Safari does for WebP. */
function encode(canvas: HTMLCanvasElement, type: string, quality?: number): Promise<Blob | null> {
  return new Promise((done) => canvas.toBlob((blob) => done(blob?.type === type ? blob : null), type, quality))
}

function draw(picture: ImageBitmap, side: number, type: string, quality: number): Promise<Blob | null> {
  const scale = Math.min(1, side / Math.max(picture.width, picture.height))
  const canvas = document.createElement('canvas')
  canvas.width = Math.max(1, Math.round(picture.width * scale))
  canvas.height = Math.max(1, Math.round(picture.height * scale))
  const pen = canvas.getContext('2d')
  if (pen === null) return Promise.resolve(null)
  if (type === 'image/jpeg') { // it would make black what is transparent
    pen.fillStyle = 'white'
    pen.fillRect(0, 0, canvas.width, canvas.height)
  }
  pen.drawImage(picture, 0, 0, canvas.width, canvas.height)
  return encode(canvas, type, quality)
}

async function base64(blob: Blob): Promise<string> {
  const bytes = new Uint8Array(await blob.arrayBuffer())
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}

/** Returns a preview that fits into the message, if there is one. */
async function previewOf(picture: ImageBitmap, room: number): Promise<string | undefined> {
  for (const [side, quality] of [[PREVIEW_SIDE, 0.7], [PREVIEW_SIDE, 0.4], [PREVIEW_SIDE / 2, 0.4], [PREVIEW_SIDE / 4, 0.4]] as const) {
    // Smaller ones are needed only if this one does not fit.
    // oxlint-disable-next-line no-await-in-loop
    const blob = (await draw(picture, side, 'image/webp', quality)) ?? (await draw(picture, side, 'image/jpeg', quality))
    if (blob !== null && blob.size <= room) return base64(blob)
  }
  return undefined
}

/**
 * Reports whether a picture made of a canvas shows what was drawn. Browsers that resist fingerprinting give stripes or white
 * instead, in files, in pixels or in both.
 */
async function canvasIsTrue(): Promise<boolean> {
  const side = 4
  const drawn = Uint8ClampedArray.from({ length: 4 * side * side }, (_, at) => (at % 4 === 3 ? 255 : (at * 37) % 256))
  const canvas = Object.assign(document.createElement('canvas'), { width: side, height: side })
  const pen = canvas.getContext('2d')
  if (pen === null) return false
  pen.putImageData(new ImageData(drawn, side), 0, 0)
  const file = await encode(canvas, 'image/png')
  if (file === null) return false
  pen.clearRect(0, 0, side, side)
  pen.drawImage(await createImageBitmap(file), 0, 0)
  return pen.getImageData(0, 0, side, side).data.every((value, at) => Math.abs(value - (drawn[at] ?? 0)) <= UNSEEN_NOISE)
}

/** Decodes a picture. Fails if it is none. */
async function pixelsOf(file: Blob): Promise<ImageBitmap> {
  try {
    return await createImageBitmap(file)
  } catch {
    return createImageBitmap((await fromHeic(file, Infinity)) ?? file)
  }
}

/** Twice the side of the square that the node makes. */
const PORTRAIT_SIDE = 512

/** Returns a photo for the picture of a person or chat, in a format that the node reads. If that fails, the node says what to do. */
export async function portraitOf(file: Blob): Promise<Blob> {
  if ((await brandOf(file)) !== 'avif') return (await fromHeic(file, PORTRAIT_SIDE)) ?? file
  const picture = await createImageBitmap(file).catch(() => null)
  if (picture === null || !(await canvasIsTrue().catch(() => false))) return file
  return (await draw(picture, 2 * PORTRAIT_SIDE, 'image/jpeg', QUALITY)) ?? file
}

/**
 * `original` sends the file as it is, with everything that its camera wrote into it. `room` is how many bytes the preview
 * may have.
 */
export async function prepare(file: File, original: boolean, room: number): Promise<Prepared> {
  const plain: Prepared = { name: file.name, type: file.type, content: file, original }
  const worthReading = /^(?:image|video)\//u.test(file.type) || (mayHavePlace(file) && file.size <= PHOTO_BYTES)
  if (!worthReading || file.type === 'image/svg+xml') return plain
  let read: Awaited<ReturnType<typeof firstFrame>>
  try {
    read = file.type.startsWith('video/') ? await firstFrame(file) : { picture: await pixelsOf(file) }
  } catch {
    return plain // the browser cannot read it
  }
  const { picture, duration_ms } = read
  const measured = { ...plain, width: picture.width, height: picture.height, duration_ms }
  if (!(await canvasIsTrue().catch(() => false))) return measured
  const previewed = { ...measured, preview: await previewOf(picture, room) }
  const converted = file.type === 'image/bmp' || (await brandOf(file)) === 'heic' // a JPEG is shown at once, and by every release
  const content = original || !converted ? null : await draw(picture, Infinity, 'image/jpeg', QUALITY)
  return content === null ? previewed : { ...previewed, name: file.name.replace(/\.\w+$/u, '') + '.jpg', type: 'image/jpeg', content }
}
