// The chats of the tests on a phone: alice has the phone, and bob has sent her one of everything.
import { member, until } from './member.mjs'
import { send, startChat } from './running.mjs'

export const LINK = `https://trails.example.org/${'ridge-loop/'.repeat(8)}`
/** A picture of one pixel. */
const GIF = Buffer.from('47494638396101000100800000336655ffffff2c00000000010001000002024401003b', 'hex')
/** A mini app that adds entries to the browser's history. */
const WANDERER = { 'index.html': '<!doctype html><html lang="en"><title>Wanderer</title><main><h1><a href="#one">one</a> <a href="#two">two</a></h1></main>' }

export async function phoneChat(nodes) {
  const { bob, id } = await startChat(nodes)
  const alice = member(nodes.urls.alice)
  const chat = `/chats/${id}`
  await until('bob is in the chat', async () => (await bob.call('GET', chat)).phase === 'live')
  await alice.call('POST', '/chats', { title: 'Another chat, with a name that no phone has room for' })
  const say = (text) => bob.call('POST', `${chat}/messages`, { text })
  await say(LINK)
  await say(`\`\`\`\n${'wide code '.repeat(20)}\n\`\`\``)
  await bob.upload(`${chat}/files?name=list.txt`, 'stove')
  await bob.upload(`${chat}/files?name=dot.gif&type=image/gif&width=1&height=1`, GIF)
  await send({ bob, id, caption: 'An app', files: WANDERER })
  await bob.call('POST', `${chat}/polls`, { question: 'Lunch?', options: ['Lake', 'Ridge'] })
  const aliceHas = (position) => until(`alice has ${position} messages`, async () => (await alice.call('GET', chat)).position === position)
  await aliceHas(6) // else hers could come before one of them
  const own = await alice.call('POST', `${chat}/messages`, { text: 'I bring the stove' })
  await until('bob has it', () => bob.call('PUT', `${chat}/messages/${own.id}/reactions/👍`).then(() => true, () => false))
  await say('See you at the station')
  await aliceHas(8)
  const { title } = await alice.call('GET', chat)
  return { alice, bob, id, title, say }
}
