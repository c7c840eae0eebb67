// Uses the relay at the URL in its argument through nostr-tools, a client that others wrote.
import assert from 'node:assert/strict'
import { finalizeEvent, generateSecretKey, getPublicKey } from 'nostr-tools/pure'
import { fetchRelayInformation } from 'nostr-tools/nip11'
import { Relay, useWebSocketImplementation } from 'nostr-tools/relay'
import WebSocket from 'ws'

useWebSocketImplementation(WebSocket)
setTimeout(() => assert.fail('timeout'), 120_000)
const url = process.argv[2]
const key = generateSecretKey()
const mine = { authors: [getPublicKey(key)], kinds: [4763] }
const note = (content, created_at, kind = 4763) => finalizeEvent({ kind, created_at, content, tags: [] }, key)
const [writer, reader] = [await Relay.connect(url), await Relay.connect(url)]
writer.publishTimeout = reader.baseEoseTimeout = 120_000

function subscribe(filter, onLive = () => {}) {
  return new Promise(resolve => {
    const stored = []
    let handle = content => stored.push(content)
    const oneose = () => {
      handle = onLive
      resolve(stored)
    }
    reader.subscribe([filter], { onevent: event => handle(event.content), oneose })
  })
}

assert.deepEqual((await fetchRelayInformation(url)).supported_nips, [1, 11, 40])
const first = note('first: <"ü"> & \n🦆', 1)
await writer.publish(first)
await writer.publish(note('second', 2))
assert.match(await writer.publish(first), /^duplicate:/)
await assert.rejects(writer.publish(note('a public post', 3, 1)), /blocked:/)
assert.deepEqual(await subscribe(mine), ['second', first.content])
assert.deepEqual(await subscribe({ ids: [first.id] }), [first.content])
const live = new Promise(resolve => subscribe({ ...mine, limit: 0 }, resolve).then(() => writer.publish(note('third', 3))))
assert.equal(await live, 'third')
console.log('done')
process.exit()
