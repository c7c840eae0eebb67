// Signed objects, as far as they can be checked without a state.
import { sha256, signedBy } from "./crypto.js"
import { bigEndian, decode, encode, fieldsOf, id, KiB, need, size, ZERO } from "./encoding.js"
import type { DeviceCert, Event, EventBody, Hex, JoinBody, JoinRequest } from "./messages.js"

export const Kind = {
  found: 1, start: 2, commit: 3, leave: 4, invite: 5, revoke: 6, role: 7, profile: 8, settings: 9, keeper: 10, history: 11, approval: 12,
  message: 16, amend: 17,
} as const

export const validName = (name: string, limit = 64) =>
  [...name].length <= limit &&
  /\P{White_Space}/u.test(name) &&
  !/[\p{Cc}\p{Zl}\p{Zp}\p{Cf}]/u.test(name.replace(/[\u200c\u200d]/g, ""))

export const validAddresses = (addresses: string[]) =>
  addresses.length <= 16 && addresses.every((a) => Buffer.byteLength(a) <= 256)

export function checkCert(cert: DeviceCert | undefined): DeviceCert {
  need(cert?.version === 1 && size(cert.account) === 32 && size(cert.device) === 32, "bad certificate")
  const body = encode("DeviceCert", { ...cert, signature: "" })
  need(signedBy(cert.account, "device", body, cert.signature), "the account has not signed the certificate")
  return cert
}

export interface CheckedEvent extends EventBody { hash: Hex; body: Hex; payload: Hex }

function signatureFits({ body, signature }: Event, device: Hex): boolean {
  if (size(signature) === 64) return signedBy(device, "event", body, signature)
  if (![96, 128, 160].includes(size(signature))) return false
  let node = sha256("00" + sha256(body))
  for (const sibling of signature.slice(128).match(/.{64}/g) ?? []) node = sha256("01" + [node, sibling].sort().join(""))
  return signedBy(device, "burst", node, signature.slice(0, 128))
}

const hasContent = (kind: number) => kind === Kind.message || kind === Kind.amend

const RESTRICTED_PREFIX = "00010002" + "00".repeat(9) + "01"

function payloadLimit(kind: number, payload: Hex): number {
  if (kind === Kind.commit) return 1740 * KiB
  if (kind === Kind.found) return 1024 * KiB
  if (!hasContent(kind)) return 8 * KiB
  return payload.startsWith(RESTRICTED_PREFIX) ? 140 * KiB : 20 * KiB
}

/** Throws if the event is malformed. */
export function checkEvent(event: Event): CheckedEvent {
  need(size(event.body) <= 24 * KiB, "the body is too large")
  const body = decode("EventBody", event.body)
  const [device, prev] = [id(body.device), id(body.prev)]
  need(size(body.chat) === (body.kind === Kind.found ? 0 : 32), "the chat does not fit the kind")
  need(device !== ZERO && body.seq > 0n && (body.seq > 1n || prev === ZERO), "bad device, number or predecessor")
  need(body.after.length <= 300, "too many dependencies")
  let last = ZERO
  for (const mark of body.after) {
    need(id(mark.device) > last && mark.device !== device && mark.seq > 0n, "bad dependencies")
    last = mark.device
  }
  need(size(event.payload) <= payloadLimit(body.kind, event.payload), "the payload is too large")
  const dropped = event.payload === "" && hasContent(body.kind)
  need(dropped || sha256(event.payload) === body.payload_hash, "wrong hash of the payload")
  need(signatureFits(event, device), "wrong signature")
  return { ...body, prev, hash: sha256(event.body), body: event.body, payload: event.payload }
}

const PAYLOAD_HASH_FIELD = 10

export const eventContext = (body: Hex): Hex =>
  sha256(fieldsOf(body).filter((f) => f.number !== PAYLOAD_HASH_FIELD).map((f) => f.encoded).join(""))

export interface GoodRequest extends JoinBody { cert: DeviceCert }

export function checkRequest(request: JoinRequest, chat: Hex): GoodRequest {
  need(size(request.body) <= 8 * KiB, "the request is too large")
  const own = decode("JoinBody", request.body)
  const body = own.prekey ? { ...own, chat: request.chat, invite_key: request.invite_key } : own
  const bound = own.prekey ? request.chat + request.body : request.body
  const cert = checkCert(body.cert)
  need(id(body.chat) === chat, "a request for another chat")
  need(validName(body.name) && validAddresses(body.addresses), "bad name or addresses")
  need(signedBy(cert.device, "join device", request.body, request.device_signature), "the device has not signed the request")
  if (body.invite_key === "") need(request.invite_signature === "", "a second signature without an invite")
  else need(signedBy(body.invite_key, "join invite", bound, request.invite_signature), "the invite key has not signed the request")
  return { ...body, cert }
}

/** Returns the certificate of the device that has signed a leaf's key, in one of the scopes. */
export function checkCredential(identity: Hex, leafKey: Hex, scopes: Hex[]): DeviceCert {
  need(size(identity) <= 8 * KiB, "the credential is too large")
  const credential = decode("Credential", identity)
  const cert = checkCert(credential.cert)
  const fits = (scope: Hex) => signedBy(cert.device, "leaf", bigEndian(size(scope), 4) + scope + leafKey, credential.signature)
  need(scopes.some(fits), "the device has not signed the leaf")
  return cert
}

/** Returns the device that vouches for the leaf's key. */
export function checkVoucher(data: Hex, chat: Hex, epoch: bigint, leafKey: Hex): Hex {
  const { device, signature } = decode("Voucher", data)
  need(signedBy(device, "rejoin", chat + bigEndian(epoch, 8) + leafKey, signature), "bad voucher")
  return device
}
