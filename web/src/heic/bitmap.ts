/** Pixels as a BMP file, which browsers and the node read. That needs no canvas, whose pixels some browsers falsify. */
export interface Pixels {
  width: number
  height: number
  /** Red, green, blue and perhaps alpha, in rows of `stride` bytes. */
  data: Uint8Array
  stride: number
  alpha: boolean
  /** The ICC profile; empty for sRGB. */
  profile: Uint8Array
}

const [FILE_HEAD, INFO_HEAD] = [14, 124]
const HEAD = FILE_HEAD + INFO_HEAD
const [PROFILE_EMBEDDED, SRGB] = [0x4d424544, 0x73524742]

/** Returns the mean of one colour in a square. What is transparent is white. */
function mean({ data, stride, alpha }: Pixels, left: number, top: number, side: number, colour: number): number {
  let ink = 0
  for (let y = top; y < top + side; y++) {
    for (let x = left; x < left + side; x++) {
      const at = y * stride + x * (alpha ? 4 : 3)
      ink += (255 - (data[at + colour] ?? 0)) * (alpha ? (data[at + 3] ?? 0) : 255)
    }
  }
  return 255 - Math.round(ink / (255 * side * side))
}

/** Shrinks the pixels by a whole factor, as far as the shorter side keeps `side` of them. */
export function bitmapOf(pixels: Pixels, side: number): ArrayBuffer {
  const factor = Math.max(1, Math.floor(Math.min(pixels.width, pixels.height) / side))
  const [width, height] = [Math.floor(pixels.width / factor), Math.floor(pixels.height / factor)]
  const row = 4 * Math.ceil((3 * width) / 4)
  const end = HEAD + row * height
  const file = new Uint8Array(end + pixels.profile.length)
  const colours = pixels.profile.length === 0 ? { 70: SRGB } : { 70: PROFILE_EMBEDDED, 126: end - FILE_HEAD, 130: pixels.profile.length }
  const head = { 0: 0x4d42, 2: file.length, 10: HEAD, 14: INFO_HEAD, 18: width, 22: height, 26: 1, 28: 24, ...colours } // by offset
  for (const [at, value] of Object.entries(head)) new DataView(file.buffer).setUint32(Number(at), value, true)
  for (let y = 0; y < height; y++) {
    for (let x = 0, at = end - (y + 1) * row; x < width; x++) {
      for (let colour = 2; colour >= 0; colour--) file[at++] = mean(pixels, x * factor, y * factor, factor, colour)
    }
  }
  file.set(pixels.profile, end)
  return file.buffer
}
