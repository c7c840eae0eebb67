import assert from "node:assert/strict"
import { readFileSync } from "node:fs"
import { describe, test } from "node:test"
import { publicKey, sha256, signedBy, verify } from "./crypto.js"
import { bigEndian, Broken, bytes, decode, encode, hex, utf8, ZERO } from "./encoding.js"
import { addressesOf, inviteSeed, readLink } from "./link.js"
import { Log, readSettled, Unsupported, type Outcome } from "./log.js"
import type { Hex } from "./messages.js"
import { checkCert, checkCredential, checkEvent, checkRequest, checkVoucher, eventContext, Kind } from "./objects.js"
import { encodeState, find } from "./state.js"

interface Vector {
  name: string; chat: Hex; link?: string; after?: number; members?: Hex[]; state?: string
  steps: { entry: string; outcome: Outcome; head?: Hex; state?: Hex }[]
}

const read = (name: string) => readFileSync(new URL(`../../vectors/${name}`, import.meta.url), "utf8")
const logsOf = (name: string) => read(name).trim().split("\n").map((line) => JSON.parse(line) as Vector)
const fromBase64 = (text: string) => hex(Buffer.from(text, "base64"))

const recorded = logsOf("chat.jsonl")[0]!
const entries = recorded.steps.map((step) => fromBase64(step.entry))

async function replay(vector: Vector) {
  const log = new Log(vector.chat)
  const encoded = () => log.state && encodeState(log.state)
  for (const entry of entries.slice(0, vector.after ?? 0)) await log.apply(entry)
  for (const [i, step] of vector.steps.entries()) {
    const before = encoded()
    const { outcome, why } = await log.apply(fromBase64(step.entry))
    assert.equal(outcome, step.outcome, `step ${i + 1} is ${outcome} (${why}), not ${step.outcome}`)
    if (outcome === "applied" || outcome === "void") {
      assert.equal(log.state?.hash, step.head, `the head after step ${i + 1}`)
      assert.equal(sha256(encoded()!), step.state, `the state after step ${i + 1}`)
    } else {
      assert.equal(encoded(), before, `step ${i + 1} has changed the state`)
    }
  }
  if (vector.members) assert.deepEqual(log.state?.members.map((m) => m.device).sort() ?? [], vector.members)
  if (vector.state) assert.equal(encoded(), fromBase64(vector.state))
}

for (const file of ["chat.jsonl", "tampered.jsonl", "rules.jsonl"]) {
  describe(file, () => {
    for (const vector of logsOf(file)) {
      test(vector.name, async (t) => {
        try {
          await replay(vector)
        } catch (error) {
          if (!(error instanceof Unsupported)) throw error
          t.skip(error.message)
        }
      })
    }
  })
}

describe("a settled log", () => {
  test("is refused from an entry on that does not settle", async () => {
    await assert.rejects(readSettled(recorded.chat, entries.toSpliced(14, 1)), /entry 15 is early/)
  })

  test("gives the same state without the payloads of its messages", async () => {
    const dropped = entries.map((data) => {
      const entry = decode("SettledEntry", data)
      if (entry.event && decode("EventBody", entry.event.body).kind === Kind.message) entry.event.payload = ""
      return encode("SettledEntry", entry)
    })
    assert.equal(encodeState(await readSettled(recorded.chat, dropped)), fromBase64(recorded.state!))
  })
})

test("a link keeps every field", () => {
  const { link } = (JSON.parse(read("links.json")) as { links: { "every field": { link: string } } }).links["every field"]
  assert.equal(`demes://join#${bytes(encode("Link", readLink(`${link} see you soon`))).toString("base64url")}`, link)
})

describe("the link of the recorded chat", () => {
  const text = recorded.link!
  const link = readLink(text)

  test("gives the key of an invite in the log, by which the last member joins", async () => {
    const log = new Log(link.chat)
    let joiner = ""
    for (const entry of entries) {
      const { event } = decode("SettledEntry", entry)
      const changes = event && checkEvent(event).kind === Kind.commit ? decode("Commit", event.payload).changes : []
      for (const { add } of changes) {
        const request = add && checkRequest(add, link.chat)
        if (request?.invite_key !== link.invite_key) continue
        const { invites, members, suite } = log.state!
        const maker = find(members, invites.find((i) => i.invite_key === link.invite_key)?.author ?? "")
        assert.deepEqual([maker?.device, maker?.cert.account, suite], [link.contacts[0]?.device, link.account, link.suite])
        joiner = request.cert.device
      }
      await log.apply(entry)
    }
    assert.equal(log.state?.members.at(-1)?.device, joiner)
  })

  test("has packed addresses before the others", () => {
    assert.deepEqual(link.contacts[0]?.addresses, ["/ip4/192.0.2.1/udp/4001/quic-v1", "/ip4/192.0.2.1/tcp/4001", "/dns/example.org/tcp/4001"])
  })

  test("is found in a pasted text", () => {
    assert.deepEqual(readLink(`Join us: ${text.slice(0, 70)}\n  ${text.slice(70)} see you soon`), link)
  })

  test("is refused if it is cut short", () => assert.throws(() => readLink(text.slice(0, -8)), Broken))
})

test("packed addresses with IPv6, loopback and a short end", () => {
  const packed = ["05" + "20010db8" + "00".repeat(11) + "01" + "0050", "0a0051", "0e0052", "010a00"]
  assert.deepEqual(addressesOf(packed.join("")), ["/ip6/2001:db8::1/udp/80/quic-v1", "/ip4/127.0.0.1/tcp/81", "/ip6/::1/tcp/82"])
})

test("signatures follow ZIP 215", () => {
  const identityNotReduced = "ee" + "ff".repeat(30) + "7f"
  const groupOrder = "edd3f55c1a631258d69cf7a2def9de14" + "00".repeat(15) + "10"
  assert.ok(verify(ZERO, utf8("Zcash"), identityNotReduced + ZERO))
  assert.ok(!verify(ZERO, utf8("Zcash"), identityNotReduced + groupOrder))
})

describe("objects.json", () => {
  const objects = JSON.parse(read("objects.json")) as Record<string, Hex>
  const [device, account, inviteKey] = [1, 2, 3].map((n) => publicKey(bigEndian(n, 8) + "00".repeat(24))) as [Hex, Hex, Hex]
  const chat = sha256(utf8("chat"))
  const leafKey = utf8("leaf key")
  const message = () => checkEvent(decode("Event", objects["event-message"]!))

  function signed(type: "Record" | "SignedHead" | "Stand" | "Handover", label: string, data: Hex): Hex {
    const object = decode(type, data)
    assert.equal(object.device, device)
    assert.ok(signedBy(device, label, object.body, object.signature))
    return object.body
  }

  const checks: Record<string, (data: Hex) => void> = {
    "device-cert": (data) => {
      const cert = checkCert(decode("DeviceCert", data))
      assert.deepEqual([cert.device, cert.account], [device, account])
    },
    "event-found": (data) => {
      const event = checkEvent(decode("Event", data))
      assert.deepEqual([event.kind, event.device, checkCert(decode("Found", event.payload).cert).account], [Kind.found, device, account])
    },
    "event-message": () => assert.deepEqual([message().kind, message().device, message().chat], [Kind.message, device, chat]),
    "event-context": (data) => assert.equal(eventContext(message().body), data),
    "content-message": (data) => {
      const { salt, content } = decode("Message", data)
      assert.equal(sha256(salt + content), message().content_commit)
      assert.equal(decode("MessageContent", content).text, "hello, Grüße 👋")
    },
    "content-amend": (data) => assert.equal(decode("MessageContent", decode("Message", data).content).amend?.react, "👋"),
    "record-host": (data) => assert.deepEqual(decode("RecordBody", signed("Record", "record", data)), { chat, line: 2n, term: 7n, host: { council: [], cause: 0, wall_ms: 0n, author: "" } }),
    "record-plan": (data) => assert.deepEqual(decode("RecordBody", signed("Record", "record", data)).plan?.ranks, [{ device, score_us: -1n }]),
    "join-by-invite": (data) => assert.equal(checkRequest(decode("JoinRequest", data), ZERO).invite_key, inviteKey),
    "join-knock": (data) => assert.equal(checkRequest(decode("JoinRequest", data), ZERO).invite_key, ""),
    credential: (data) => assert.equal(checkCredential(data, leafKey, [chat]).device, device),
    voucher: (data) => assert.equal(checkVoucher(data, chat, 7n, leafKey), device),
    head: (data) => assert.equal(decode("HeadBody", signed("SignedHead", "head", data)).chat, chat),
    stand: (data) => assert.equal(decode("StandBody", signed("Stand", "stand", data)).chat, chat),
    handover: (data) => assert.equal(decode("HandoverBody", signed("Handover", "handover", data)).chat, chat),
    "invite-key-secret": (data) => assert.equal(inviteSeed(utf8("sixteen bytes !!"), chat), data),
    link: (data) => {
      const link = readLink(bytes(data).toString())
      assert.deepEqual([link.chat, link.contacts[0]?.device, link.contacts[0]?.addresses], [chat, device, ["/ip4/10.0.0.1/tcp/4001"]])
    },
  }

  test("every example has a check", () => assert.deepEqual(Object.keys(objects).sort(), Object.keys(checks).sort()))
  for (const [name, check] of Object.entries(checks)) test(name, () => check(objects[name]!))
})
