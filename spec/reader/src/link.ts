import { hkdfSync } from "node:crypto"
import { publicKey } from "./crypto.js"
import { Broken, bytes, decode, encode, fieldsOf, hex, need, size } from "./encoding.js"
import type { Hex, Link } from "./messages.js"

const SUITE_FIELD = 6
const [QUIC, TCP, IPV6, LOOPBACK] = [1, 2, 4, 8]

export const inviteSeed = (secret: Hex, chat: Hex): Hex =>
  hex(new Uint8Array(hkdfSync("sha256", bytes(secret), bytes(chat), "DeMes 1 invite key", 32)))

function ipText(ip: Buffer): string {
  if (ip.length === 4) return ip.join(".")
  const groups = hex(ip).replace(/(.{4})(?=.)/g, "$1:")
  return new URL(`http://[${groups}]`).hostname.slice(1, -1)
}

export function addressesOf(packed: Hex): string[] {
  const addresses: string[] = []
  for (let rest = bytes(packed); rest.length > 0; ) {
    const flags = rest.readUInt8(0)
    const v6 = flags & IPV6
    const portAt = 1 + (flags & LOOPBACK ? 0 : v6 ? 16 : 4)
    if (rest.length < portAt + 2) break
    const ip = flags & LOOPBACK ? (v6 ? "::1" : "127.0.0.1") : ipText(rest.subarray(1, portAt))
    const host = `/${v6 ? "ip6" : "ip4"}/${ip}`
    const port = rest.readUInt16BE(portAt)
    if (flags & QUIC) addresses.push(`${host}/udp/${port}/quic-v1`)
    if (flags & TCP) addresses.push(`${host}/tcp/${port}`)
    rest = rest.subarray(portAt + 2)
  }
  return addresses
}

/** Tells a field of the schema from the words after a link: only a field survives decoding and encoding. */
function isLinkField(encoded: Hex): boolean {
  try {
    return encode("Link", decode("Link", encoded)) === encoded
  } catch (error) {
    if (error instanceof Broken) return false
    throw error
  }
}

/** Reads the invite link in a text. The addresses of each contact begin with its packed ones. */
export function readLink(text: string): Link & { invite_key: Hex } {
  const data = /demes:\/\/join#([\w-]+)/.exec(text.replace(/\p{White_Space}/gu, ""))?.[1]
  need(data, "not an invite link")
  const fields = fieldsOf(hex(Buffer.from(data, "base64url")))
  let end = fields.findIndex((f) => f.number === SUITE_FIELD) + 1
  need(end > 0, "the link is cut short")
  while (end < fields.length && fields[end]!.number > SUITE_FIELD && isLinkField(fields[end]!.encoded)) end++
  const link = decode("Link", fields.slice(0, end).map((f) => f.encoded).join(""))
  need(size(link.chat) === 32 && size(link.account) === 32, "the link lacks a chat or an account")
  need(size(link.secret) === 16 && link.contacts.length > 0, "the link lacks a secret or a contact")
  return {
    ...link,
    contacts: link.contacts.map((c) => ({ ...c, addresses: [...addressesOf(c.packed_addresses), ...c.addresses] })),
    invite_key: publicKey(inviteSeed(link.secret, link.chat)),
  }
}
