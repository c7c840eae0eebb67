import { cleanup, render, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import { Invited } from './Entrance'

afterEach(cleanup)

function senderLine(inviter: string) {
  render(<Invited invitation={{ link: 'demes://join#abc', chat: 'c1', inviter, problem: null }} onChoose={() => undefined} />)
  return screen.queryByText(/The link says/u)?.textContent.replace(/[\u2066-\u2069]/gu, '')
}

it.each([
  ['Ana', 'The link says it’s from Ana.'],
  ['<b>An\u202Ea</b>\n', 'The link says it’s from <b>Ana</b>.'],
  ['a'.repeat(500), `The link says it’s from ${'a'.repeat(39)}….`],
  ['\u200B', undefined],
  ['', undefined],
])('names the inviter as untrusted text: %#', (inviter, line) => expect(senderLine(inviter)).toBe(line))
