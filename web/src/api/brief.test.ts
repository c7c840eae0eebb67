import { expect, test } from 'vitest'
import { message } from '../testing/samples'
import { eventExpander } from './brief'
import type { BriefEvent, Message } from './types'

const at = { seq: 1, run: 'r', chat: 'c1' }
const sent: Message = message('ann', 1, { id: 'm', chat: 'c1', position: null, state: 'sent', held_by: 1 })
const placed: BriefEvent = { ...at, type: 'placed', places: [{ id: 'm', position: 7, held_by: 3 }] }

test('a placed message settles as it last came', () => {
  const expand = eventExpander()
  expand({ ...at, type: 'message', message: sent })
  expand({ ...at, type: 'message', message: { ...sent, text: 'edited' } })
  expect(expand(placed)).toEqual({ ...at, type: 'settled', messages: [{ ...sent, text: 'edited', position: 7, state: 'settled', held_by: 3 }] })
})

test.each<[string, BriefEvent]>([
  ['has settled', placed],
  ['is deleted', { ...at, type: 'message', message: { ...sent, text: '', deleted: true } }],
  ['is cleared', { ...at, type: 'cleared' }],
  ['has lost its chat', { ...at, type: 'deleted' }],
])('a message that %s is forgotten, and a place for it resets the page', (_, event) => {
  const expand = eventExpander()
  expand({ ...at, type: 'message', message: sent })
  expand(event)
  expect(expand(placed).type).toBe('reset')
})
