/** The realtime channel of a running mini app, between its frame and the node. What finds no room is lost, as the app expects. */

/** The node's end of the channel. Packets are in base64. */
export interface Line {
  /** Waits for the packets from a number on. With 0 it joins the channel. */
  listen: (from: number, signal: AbortSignal) => Promise<{ packets: string[]; next: number }>
  send: (packets: string[]) => Promise<unknown>
}

const PACKET_BYTES = 128_000
/** So much can wait to be sent. It fits into one request. */
const MOST_WAITING = { packets: 256, characters: 900_000 }
const RETRY_MS = 1_000

const encoded = (data: Uint8Array) => btoa(Array.from(data, (byte) => String.fromCodePoint(byte)).join(''))
const decoded = (text: string) => Uint8Array.from(atob(text), (letter) => letter.codePointAt(0) ?? 0)

export class Realtime {
  readonly #line: Line
  readonly #tell: (packets: Uint8Array[]) => void
  readonly #left = new AbortController()
  #waiting: string[] = []
  /** The last request. The first packet waits until the channel is joined, or the answer to it could be missed. */
  #sent: Promise<unknown>

  /** Joins the channel. */
  constructor(line: Line, tell: (packets: Uint8Array[]) => void) {
    this.#line = line
    this.#tell = tell
    this.#sent = this.#listen(0)
  }

  async #listen(from: number): Promise<void> {
    const { signal } = this.#left
    if (signal.aborted) return
    try {
      const { packets, next } = await this.#line.listen(from, signal)
      if (packets.length > 0 && !signal.aborted) this.#tell(packets.map(decoded))
      void this.#listen(next)
    } catch {
      setTimeout(() => void this.#listen(0), RETRY_MS)
    }
  }

  send(data: unknown): void {
    if (!(data instanceof Uint8Array) || data.length > PACKET_BYTES || this.#waiting.length >= MOST_WAITING.packets) return
    const packet = encoded(data)
    if (this.#waiting.reduce((sum, { length }) => sum + length, packet.length) > MOST_WAITING.characters) return
    if (this.#waiting.push(packet) === 1) this.#sent = this.#sent.then(() => this.#line.send(this.#waiting.splice(0))).catch(() => undefined)
  }

  leave(): void {
    this.#left.abort()
  }
}
