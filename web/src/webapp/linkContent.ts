/** Decodes the content of an invite link: the message `Link` of spec/demes.proto, in base64url. */

export interface LinkContent {
  /** The content alone, without the text that followed it. */
  base64url: string
  /** The chat's id, as the API writes it. */
  chat: string
  /** Tells invites apart. */
  secret: string
  /** The name of the link's maker, which nobody has signed. It may be empty. */
  inviter: string
  relays: string[]
  namesKeeper: boolean
}

const LINK = { chat: 1, account: 2, secret: 3, contacts: 4, suite: 6 }
/** The fields that may follow the suite, in their order. The vector "every field" fails if one is missing. */
const OPTIONAL_STRINGS = { serverTag: 7 }
const CONTACT = { name: 3, keeper: 5, relays: 6 }

const VARINT = 0
const LENGTH_DELIMITED = 2
/** The sizes of the other wire types. */
const FIXED_SIZES: Partial<Record<number, number>> = { 1: 8, 5: 4 }

interface Field {
  number: number
  value: number | Uint8Array
  /** The offset after it. */
  end: number
}

/** Yields the fields of a Protocol Buffers message. It throws when it comes to a malformed one. */
function* fieldsOf(message: Uint8Array): Generator<Field> {
  let offset = 0
  const readVarint = (): number => {
    const byte = message[offset++]
    if (byte === undefined) throw new Error('the message ends within a number')
    return byte < 128 ? byte : byte - 128 + 128 * readVarint()
  }
  const readBytes = (size: number | undefined): Uint8Array => {
    if (size === undefined || offset + size > message.length) throw new Error('the message has a malformed field')
    offset += size
    return message.subarray(offset - size, offset)
  }
  while (offset < message.length) {
    const tag = readVarint()
    const type = tag % 8
    const value = type === VARINT ? readVarint() : readBytes(type === LENGTH_DELIMITED ? readVarint() : FIXED_SIZES[type])
    yield { number: Math.floor(tag / 8), value, end: offset }
  }
}

/** Returns a link's fields up to the suite. It throws if they are not all there, in their order. */
function linkFields(bytes: Uint8Array): Field[] {
  const fields: Field[] = []
  for (const field of fieldsOf(bytes)) {
    const previous = fields.at(-1)?.number ?? 0
    if (field.number !== previous && field.number !== previous + 1) break
    fields.push(field)
    if (field.number === LINK.suite) return fields
  }
  throw new Error('the link lacks a field')
}

/** Returns how many bytes at the start of rest are optional fields, and not the words after the link. */
function optionalSize(rest: Uint8Array): number {
  let last = { number: 0, end: 0 }
  try {
    for (const { number, value, end } of fieldsOf(rest)) {
      const isNext = number > last.number && Object.values(OPTIONAL_STRINGS).includes(number)
      const isString = typeof value !== 'number' && (rest[last.end] ?? 0) % 8 === LENGTH_DELIMITED
      if (!isNext || !isString || new TextDecoder('utf-8', { fatal: true }).decode(value) === '') break
      last = { number, end }
    }
  } catch {
    // Words rarely parse as a field.
  }
  return last.end
}

const valuesOf = (fields: Field[], wanted: number) => fields.flatMap(({ number, value }) => (number === wanted && typeof value !== 'number' ? [value] : []))

function base32(bytes: Uint8Array): string {
  const bits = Array.from(bytes, (byte) => byte.toString(2).padStart(8, '0')).join('')
  return bits.replace(/.{1,5}/gu, (group) => 'abcdefghijklmnopqrstuvwxyz234567'.charAt(Number.parseInt(group.padEnd(5, '0'), 2)))
}

function decode(letters: string): LinkContent | null {
  const whole = letters.length % 4 === 1 ? letters.slice(0, -1) : letters // one letter is less than a byte
  const binary = atob(whole.replaceAll('-', '+').replaceAll('_', '/'))
  const bytes = Uint8Array.from(binary, (letter) => letter.charCodeAt(0))
  const fields = linkFields(bytes)
  const [chat, account, secret] = [LINK.chat, LINK.account, LINK.secret].map((number) => valuesOf(fields, number).at(-1))
  const contacts = valuesOf(fields, LINK.contacts).map((contact) => Array.from(fieldsOf(contact)))
  const [maker] = contacts
  const suite = fields.at(-1)
  if (chat?.length !== 32 || account?.length !== 32 || secret?.length !== 16 || maker === undefined) return null
  if (typeof suite?.value !== 'number' || suite.value === 0) return null
  const end = suite.end + optionalSize(bytes.subarray(suite.end))
  return {
    base64url: btoa(binary.slice(0, end)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', ''),
    chat: base32(chat),
    secret: secret.join(),
    inviter: new TextDecoder('utf-8', { fatal: true }).decode(valuesOf(maker, CONTACT.name).at(-1)),
    relays: contacts.flatMap((contact) => valuesOf(contact, CONTACT.relays)).map((url) => new TextDecoder().decode(url)),
    namesKeeper: contacts.flat().some(({ number, value }) => number === CONTACT.keeper && value === 1),
  }
}

/** Reads the content at the start of a text; null if it is damaged. Characters that no link has are skipped, and its fields say where it ends. */
export function readLinkContent(text: string): LinkContent | null {
  try {
    return decode(text.replace(/[^\w-]/gu, ''))
  } catch {
    return null
  }
}
