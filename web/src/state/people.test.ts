import { expect, it } from 'vitest'
import { chat, message } from '../testing/samples'
import { authorOf, isOwn } from './people'
import { rightsFor } from './rights'

it('lets the user change what they wrote on a device that is gone', () => {
  const now = chat()
  const old = message('revoked', 1, { author: { device: 'revoked', name: 'Me', account: 'mine' }, mine: true })
  expect(authorOf(now, old)).toBe('mine')
  expect(rightsFor(now, now.me, old)).toMatchObject({ edit: true, remove: true })
  expect(isOwn(now, now.me, message('stranger', 1))).toBe(false)
})

it('knows the messages of the user in a chat that they have left', () => {
  const left = chat({ phase: 'left', members: [] })
  expect(isOwn(left, left.me, message('laptop', 1, { mine: true }))).toBe(true)
})
