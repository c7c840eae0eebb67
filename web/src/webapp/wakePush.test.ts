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
