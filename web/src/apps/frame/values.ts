/** The values that IndexedDB takes, as JSON and back. */

/** What JSON has stands for itself. All else is a list that begins with its kind. */
type Packed = string | number | boolean | null | Packed[]

const VIEWS = new Map<string, new (buffer: ArrayBuffer) => object>(Object.entries({
  DataView, Int8Array, Uint8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array, Float32Array, Float64Array, BigInt64Array, BigUint64Array,
}))

function base64Of(bytes: Uint8Array): string {
  const AT_ONCE = 8_192 // arguments of one call
  let text = ''
  for (let from = 0; from < bytes.length; from += AT_ONCE) text += String.fromCodePoint(...bytes.subarray(from, from + AT_ONCE))
  return btoa(text)
}

const bytesOf = (text: unknown) => Uint8Array.from(atob(String(text)), (letter) => letter.codePointAt(0) ?? 0)

class Packer {
  /** The objects so far, by their numbers: a value can hold one twice, or itself. */
  readonly #seen = new Map<object, number>()
  /** The blobs, each with the list in which its content is still missing. */
  readonly blobs: [Blob, Packed[]][] = []

  pack = (value: unknown): Packed => {
    if (value === undefined) return ['undefined']
    if (typeof value === 'bigint') return ['bigint', String(value)]
    if (typeof value === 'number' && (!Number.isFinite(value) || Object.is(value, -0))) return ['number', value === 0 ? '-0' : String(value)]
    if (typeof value !== 'object' || value === null) return value as Packed
    const number = this.#seen.get(value)
    if (number !== undefined) return ['again', number]
    this.#seen.set(value, this.#seen.size)
    return this.#packObject(value)
  }

  #packObject(value: object): Packed {
    if (Array.isArray(value)) return ['array', ...Array.from(value, this.pack)]
    if (value instanceof Set) return ['set', ...Array.from(value, this.pack)]
    if (value instanceof Map) return ['map', ...Array.from(value, (pair) => pair.map(this.pack))]
    if (value instanceof Date) return ['date', String(value.getTime())]
    if (value instanceof RegExp) return ['regexp', value.source, value.flags]
    if (value instanceof Error) return ['error', value.name, value.message]
    if (value instanceof ArrayBuffer) return ['buffer', base64Of(new Uint8Array(value))]
    if (ArrayBuffer.isView(value)) return ['view', base64Of(new Uint8Array(value.buffer, value.byteOffset, value.byteLength)), value.constructor.name]
    if (value instanceof Blob) {
      const packed: Packed[] = value instanceof File ? ['file', '', value.type, value.name, value.lastModified] : ['blob', '', value.type]
      this.blobs.push([value, packed])
      return packed
    }
    return ['object', ...Object.entries(value).map(([key, each]) => [key, this.pack(each)])]
  }
}

/** Returns a value as JSON. Of objects that only a browser can look into, such as keys of WebCrypto, an empty one is left. */
export async function textOf(value: unknown): Promise<string> {
  const packer = new Packer()
  const packed = packer.pack(value)
  // A file of the user may be gone.
  await Promise.allSettled(packer.blobs.map(async ([blob, list]) => (list[1] = base64Of(new Uint8Array(await blob.arrayBuffer())))))
  return JSON.stringify(packed)
}

/** Returns the bytes of what `textOf` writes, without reading a blob. */
export function sizeOf(value: unknown): number {
  const packer = new Packer()
  const { length } = new TextEncoder().encode(JSON.stringify(packer.pack(value)))
  return packer.blobs.reduce((sum, [{ size }]) => sum + 4 * Math.ceil(size / 3), length)
}

function leafOf([kind, first, second, name, lastModified]: Packed[]): object {
  switch (kind) {
    case 'date': return new Date(Number(first))
    case 'regexp': return new RegExp(String(first), String(second))
    case 'error': return Object.assign(new Error(String(second)), { name: first })
    case 'view': return new (VIEWS.get(String(second)) ?? Uint8Array)(bytesOf(first).buffer)
    case 'blob': return new Blob([bytesOf(first)], { type: String(second) })
    case 'file': return new File([bytesOf(first)], String(name), { type: String(second), lastModified: Number(lastModified) })
    default: return bytesOf(first).buffer
  }
}

/** Returns the value of what `textOf` has written, once that is parsed. */
export function valueOf(whole: unknown): unknown {
  const seen: object[] = []
  const begin = <T extends object>(made: T, fill?: (made: T) => void) => {
    seen.push(made)
    fill?.(made)
    return made
  }
  const unpack = (packed: unknown): unknown => {
    if (!Array.isArray(packed)) return packed
    const [kind, ...rest] = packed as Packed[]
    const pairs = rest as [string, Packed][]
    switch (kind) {
      case 'undefined': return undefined
      case 'bigint': return BigInt(String(rest[0]))
      case 'number': return Number(rest[0])
      case 'again': return seen[Number(rest[0])]
      case 'array': return begin<unknown[]>([], (list) => rest.forEach((each) => list.push(unpack(each))))
      case 'set': return begin(new Set(), (set) => rest.forEach((each) => set.add(unpack(each))))
      case 'map': return begin(new Map(), (map) => pairs.forEach(([key, each]) => map.set(unpack(key), unpack(each))))
      case 'object': return begin({}, (object) => pairs.forEach(([key, each]) => (
        Object.defineProperty(object, key, { value: unpack(each), enumerable: true, writable: true, configurable: true }) // also __proto__
      )))
      default: return begin(leafOf(packed as Packed[]))
    }
  }
  return unpack(whole)
}
