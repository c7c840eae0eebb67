import { cleanup } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import { draw } from '../testing/draw'
import { chat, member, node } from '../testing/samples'
import { MAX_MAILED } from './limit'
import { RecorderTime } from './RecorderTime'

afterEach(cleanup)

const members = [member('alice'), member('bob', { online: false, browser: true, mail_limit: MAX_MAILED })]

it.each([
  ['no limit where everybody is connected', Infinity, Infinity, 5, 4_000, /^0:05$/u],
  ['the limit in a browser', MAX_MAILED, MAX_MAILED, 5, 4_000, /^0:05\/ 8:1\d$/u],
  ['a countdown in a browser', MAX_MAILED, MAX_MAILED, 480, 4_000, /Recording stops in 0:15$/u],
  ['an earlier countdown at a higher bit rate', MAX_MAILED, MAX_MAILED, 120, 16_000, /Recording stops in 0:10$/u],
  ['a countdown for those who depend on mail', Infinity, MAX_MAILED, 480, 4_000, /Too large for the mailbox in 0:15$/u],
  ['who will not get it', Infinity, MAX_MAILED, 600, 4_000, /^10:00Too large for the mailbox. It won’t reach .?bob.? in a browser.$/u],
  ['a countdown to the full hour', Infinity, Infinity, 3_590, 4_000, /Recording stops in 0:10$/u],
])('shows %s', (_, maxBytes, mailLimit, seconds, bytesPerSecond, shown) => {
  const progress = { ms: seconds * 1000, measuredMs: seconds * 1000, bytes: seconds * bytesPerSecond }
  const { container } = draw(<RecorderTime chat="c1" progress={progress} maxBytes={maxBytes} mailLimit={mailLimit} />, { type: 'opened', node, chats: [chat({ members })], asOf: 0, at: 0 })
  expect(container.textContent).toMatch(shown)
})
