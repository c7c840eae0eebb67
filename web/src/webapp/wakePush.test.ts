import { expect, it } from 'vitest'
import { notificationOf } from '../worker/wakePush'

const body = (text: string) => ({ json: () => JSON.parse(text) })

it('says that a push is a call, and leads to its chat', () => {
  const call = body('{"chat":"c1","call_began_ms":1000}')
  expect(notificationOf(call, 9_000)).toEqual({ chat: 'c1', tag: 'demes-call', body: 'Incoming call' })
  expect(notificationOf(call, 900_000)).toMatchObject({ chat: 'c1', body: 'Missed call' })
})

it.each([null, body('{}'), body('null'), body('{'), body('{"chat":1,"call_began_ms":"x"}')])('takes any other push for a message (%#)', (data) => {
  expect(notificationOf(data)).toEqual({ body: 'New message' })
})

it.each([
  ['awaited', 'Somebody is waiting for you to open DeMes.'],
  ['admitted', 'You’re in. Open DeMes to see the chat.'],
  ['answered', 'Your request to join has an answer. Open DeMes to see it.'],
])('words the step %s, and leads to its chat', (step, text) => {
  expect(notificationOf(body(JSON.stringify({ chat: 'c1', step })))).toEqual({ chat: 'c1', tag: 'demes-step', body: text })
})

it.each(['later', 'constructor', 7])('takes the unknown step %s for a message', (step) => {
  expect(notificationOf(body(JSON.stringify({ chat: 'c1', step })))).toEqual({ body: 'New message' })
})
