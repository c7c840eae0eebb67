/** Draws pictures at another size, and writes them as files. */

export type Drawable = ImageBitmap | HTMLCanvasElement

export const longerSide = ({ width, height }: Drawable) => Math.max(width, height)

/** Returns null if the browser cannot write the format. It would write PNG instead, as Safari does for WebP. */
export function encode(canvas: HTMLCanvasElement, type: string, quality?: number): Promise<Blob | null> {
  return new Promise((done) => canvas.toBlob((blob) => done(blob?.type === type ? blob : null), type, quality))
}

/** Every supported browser has a canvas of so many pixels. */
const SAFE_AREA = 4096 ** 2

/** Reports whether a canvas takes paint. Above its limit, WebKit gives a context that draws nothing and throws nothing (CanvasBase.cpp). */
function hasBuffer(pen: CanvasRenderingContext2D): boolean {
  if (pen.canvas.width * pen.canvas.height <= SAFE_AREA) return true
  pen.fillRect(0, 0, 1, 1)
  const isPainted = pen.getImageData(0, 0, 1, 1).data[3] !== 0
  pen.clearRect(0, 0, 1, 1)
  return isPainted
}

/** Draws a picture with at most so many pixels on its longer side, for a file of a type. It fails if the browser has no such canvas. */
export function scaled(picture: Drawable, side: number, type: string): HTMLCanvasElement {
  const scale = Math.min(1, side / longerSide(picture))
  const hasRoomForStep = (2 * scale) ** 2 * picture.width * picture.height <= SAFE_AREA
  const source = scale < 0.5 && hasRoomForStep ? scaled(picture, 2 * side, type) : picture // in one large step, some browsers skip pixels
  const canvas = document.createElement('canvas')
  canvas.width = Math.max(1, Math.round(picture.width * scale))
  canvas.height = Math.max(1, Math.round(picture.height * scale))
  const pen = canvas.getContext('2d')
  if (pen === null || !hasBuffer(pen)) throw new Error('the browser has no canvas for this picture')
  if (type === 'image/jpeg') { // it would make black what is transparent
    pen.fillStyle = 'white'
    pen.fillRect(0, 0, canvas.width, canvas.height)
  }
  pen.imageSmoothingQuality = 'high'
  pen.drawImage(source, 0, 0, canvas.width, canvas.height)
  return canvas
}

/** Reports whether any pixel of a canvas is not opaque. */
export function hasTransparency(canvas: HTMLCanvasElement): boolean {
  const samples = canvas.getContext('2d')?.getImageData(0, 0, canvas.width, canvas.height).data ?? []
  for (let alpha = 3; alpha < samples.length; alpha += 4) if (samples[alpha] !== 255) return true
  return false
}

export const canWrite = async (type: string) => (await encode(Object.assign(document.createElement('canvas'), { width: 1, height: 1 }), type)) !== null

/** Some browsers change a canvas's colours by so much, which nobody sees. */
const UNSEEN_NOISE = 8

/**
 * Reports whether a picture made of a canvas shows what was drawn. Browsers that resist fingerprinting give stripes or white
 * instead, in files, in pixels or in both.
 */
export async function canvasIsTrue(): Promise<boolean> {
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
