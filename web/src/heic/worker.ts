/** Decodes one HEIC picture. Nothing is freed: the page ends the worker. */
// oxlint-disable no-underscore-dangle
import start, { type Libheif } from 'libheif-js/libheif-wasm/libheif.js'
import { bitmapOf, type Pixels } from './bitmap'
import type { Task } from './heic'

/** The decoder's whole memory, whatever a file says of its size. It is enough for a phone's 50 megapixels. */
const MEMORY_BYTES = 512 * 1024 ** 2
const PAGE_BYTES = 65_536
const [COLOURS_RGB, CHROMA_RGB, CHROMA_RGBA, CHANNEL_INTERLEAVED] = [1, 10, 11, 10]

// The library makes its own memory, so the limit is set where that grows.
const { grow } = WebAssembly.Memory.prototype
WebAssembly.Memory.prototype.grow = function (pages: number) {
  if (this.buffer.byteLength + pages * PAGE_BYTES > MEMORY_BYTES) throw new RangeError('the picture needs too much memory')
  return grow.call(this, pages)
}

function decode(heif: Libheif, file: Uint8Array): Pixels {
  const [error, out, bytes, context] = [heif._malloc(12), heif._malloc(4), heif._malloc(file.length), heif._heif_context_alloc()]
  /** Returns what the last call has put out, unless it has failed. */
  const result = () => {
    if (heif.HEAPU32[error / 4] !== 0) throw new Error('the picture cannot be decoded')
    return heif.HEAPU32[out / 4] ?? 0
  }
  heif.HEAPU8.set(file, bytes)
  heif._heif_context_read_from_memory_without_copy(error, context, bytes, file.length, 0)
  result()
  heif._heif_context_get_primary_image_handle(error, context, out)
  const handle = result()
  const alpha = heif._heif_image_handle_has_alpha_channel(handle) !== 0
  heif._heif_decode_image(error, handle, out, COLOURS_RGB, alpha ? CHROMA_RGBA : CHROMA_RGB, 0)
  const image = result()
  const plane = heif._heif_image_get_plane_readonly(image, CHANNEL_INTERLEAVED, out)
  const stride = result()
  const size = heif._heif_image_handle_get_raw_color_profile_size(handle)
  const profile = heif._malloc(size)
  heif._heif_image_handle_get_raw_color_profile(error, handle, profile)
  return {
    width: heif._heif_image_get_primary_width(image), height: heif._heif_image_get_primary_height(image), stride, alpha,
    data: heif.HEAPU8.subarray(plane), profile: heif.HEAPU8.slice(profile, profile + size),
  }
}

addEventListener('message', ({ data: { code, file, side } }: MessageEvent<Task>) => {
  try {
    const bitmap = bitmapOf(decode(start({ wasmBinary: code }), new Uint8Array(file)), side)
    postMessage(bitmap, { transfer: [bitmap] })
  } catch {
    postMessage(null, {})
  }
})
