/** The part of libheif's C interface that the page uses. Numbers are addresses, and the first one takes a result that is a struct. */
declare module 'libheif-js/libheif-wasm/libheif.js' {
  export interface Libheif {
    HEAPU8: Uint8Array
    HEAPU32: Uint32Array
    _malloc(size: number): number
    _heif_context_alloc(): number
    _heif_context_read_from_memory_without_copy(error: number, context: number, bytes: number, size: number, options: 0): void
    _heif_context_get_primary_image_handle(error: number, context: number, handle: number): void
    _heif_image_handle_has_alpha_channel(handle: number): number
    _heif_decode_image(error: number, handle: number, image: number, colours: number, chroma: number, options: 0): void
    _heif_image_get_primary_width(image: number): number
    _heif_image_get_primary_height(image: number): number
    _heif_image_get_plane_readonly(image: number, channel: number, stride: number): number
    _heif_image_handle_get_raw_color_profile_size(handle: number): number
    _heif_image_handle_get_raw_color_profile(error: number, handle: number, profile: number): void
  }
  export default function start(options: { wasmBinary: ArrayBuffer }): Libheif
}
