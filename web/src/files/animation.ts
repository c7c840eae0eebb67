/** Tells animated pictures from still ones. A canvas has only their first frame. */

const WEBP_ANIMATION_FLAG = 2
/** The bytes of a PNG's signature, and those of a chunk beside its data. */
const [PNG_SIGNATURE, PNG_CHUNK_FRAME] = [8, 12]
/** The search for a PNG's first frame ends after so many chunks. */
const MAX_PNG_CHUNKS = 256

const bytesAt = async (file: Blob, at: number, length: number) => new Uint8Array(await file.slice(at, at + length).arrayBuffer())

/** An animated PNG has the chunk acTL before its pixels. */
async function isAnimatedPng(file: Blob): Promise<boolean> {
  for (let at = PNG_SIGNATURE, count = 0; count < MAX_PNG_CHUNKS; count++) {
    // oxlint-disable-next-line no-await-in-loop -- each chunk says where the next begins
    const head = await bytesAt(file, at, 8)
    const name = String.fromCharCode(...head.subarray(4))
    if (name === 'acTL') return true
    if (name === 'IDAT' || head.length < 8) break
    at += PNG_CHUNK_FRAME + new DataView(head.buffer).getUint32(0)
  }
  return false
}

/** Reports whether a file is an animated PNG, WebP, AVIF or GIF. Every GIF counts, whatever its name says. */
export async function isAnimated(file: Blob): Promise<boolean> {
  const head = String.fromCharCode(...await bytesAt(file, 0, 72))
  if (head.startsWith('\u0089PNG')) return isAnimatedPng(file)
  if (head.startsWith('WEBPVP8X', 8)) return (head.charCodeAt(20) & WEBP_ANIMATION_FLAG) !== 0
  return head.startsWith('GIF8') || (head.startsWith('ftyp', 4) && head.includes('avis'))
}
