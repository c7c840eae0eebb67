// A disk in memory for the browser app's file system, with a quota, and a power supply that a seed cuts.

const SECTOR = 512

/** Returns a seeded generator of integers below a bound. */
export function seeded(seed) {
  let state = seed + 1
  return (bound) => {
    state = (state * 48271) % 2147483647
    return state % bound
  }
}

const refuse = () => { throw new DOMException('full', 'QuotaExceededError') }

/** A file's bytes, in a buffer that doubles. */
class Image {
  constructor(bytes) {
    this.buffer = bytes.slice()
    this.size = bytes.length
  }

  get bytes() { return this.buffer.subarray(0, this.size) }

  resize(size) {
    if (size > this.buffer.length) {
      const larger = new Uint8Array(2 * size)
      larger.set(this.bytes)
      this.buffer = larger
    }
    this.buffer.fill(0, size, this.size)
    this.size = size
  }

  /** Applies a write, or a truncation if it has no bytes. */
  apply({ at, bytes }) {
    if (bytes === undefined) return this.resize(at)
    this.resize(Math.max(this.size, at + bytes.length))
    this.buffer.set(bytes, at)
  }
}

const newFile = (bytes) => ({ current: new Image(bytes), durable: new Image(bytes), unflushed: [] })

/** Returns what reaches the disk of a change that was not flushed: all, nothing, or some of its sectors. */
function torn(change, random) {
  const fate = random(3)
  if (fate === 0) return []
  if (fate === 1 || change.bytes === undefined) return [change]
  const parts = []
  for (let from = 0, to; from < change.bytes.length; from = to) {
    to = from + SECTOR - ((change.at + from) % SECTOR)
    if (random(2) === 0) parts.push({ at: change.at + from, bytes: change.bytes.subarray(from, to) })
  }
  return parts
}

/**
 * Returns a Disk with the given files. After `changes` writes and flushes it calls onCut with the files that a power cut leaves, and
 * fails from then on. It grows by at most `room` bytes. With `lazy`, a planted bug, flushes of large files do nothing.
 */
export function faultyDisk(stored, { seed, changes = Infinity, room = Infinity, lazy = false }, onCut) {
  const random = seeded(seed)
  const files = new Map([...stored].map(([name, bytes]) => [name, newFile(bytes)]))
  const used = () => [...files.values()].reduce((sum, file) => sum + file.current.size, 0)
  const quota = used() + room
  let left = changes
  const survivorOf = ({ durable, unflushed }) => {
    for (const part of unflushed.flatMap((change) => torn(change, random))) durable.apply(part)
    return durable.bytes
  }
  const spend = () => {
    if (left-- === 0) onCut(new Map([...files].map(([name, file]) => [name, survivorOf(file)])))
    if (left < 0) throw new Error('no power')
  }
  const change = (file, one) => {
    spend()
    file.current.apply(one)
    file.unflushed.push(one)
  }
  const limitOf = (file) => file.current.size + quota - used()
  const handleOf = (file) => ({
    read(buffer, { at }) {
      const part = file.current.bytes.subarray(at, at + buffer.length)
      buffer.set(part)
      return part.length
    },
    write(bytes, { at }) {
      const fits = Math.max(0, Math.min(bytes.length, limitOf(file) - at))
      if (fits < bytes.length && random(2) === 0) refuse() // other browsers write what fits
      if (fits > 0) change(file, { at, bytes: bytes.slice(0, fits) })
      return fits
    },
    truncate: (size) => (size > limitOf(file) ? refuse() : change(file, { at: size })),
    flush() {
      spend()
      if (lazy && file.current.size > 1 << 16) return
      for (const one of file.unflushed.splice(0)) file.durable.apply(one)
    },
    getSize: () => file.current.size,
    close() {},
  })
  return {
    async open(name) {
      if (!files.has(name)) files.set(name, newFile(new Uint8Array()))
      return handleOf(files.get(name))
    },
    size: async (name) => files.get(name)?.current.size ?? 0,
    remove: async (name) => void files.delete(name),
    list: async () => [...files.keys()],
    free: async () => Math.min(quota - used(), Number.MAX_SAFE_INTEGER),
    /** Returns the files as they are now. */
    snapshot: () => new Map([...files].map(([name, file]) => [name, file.current.bytes])),
  }
}
