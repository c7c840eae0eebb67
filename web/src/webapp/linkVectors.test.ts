import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { findInvitation } from './invite'

interface Vectors {
  links: Record<string, { link: string; chat: string; inviter: string; mailbox: boolean }>
  texts: { name: string; text: string; link?: string; problem?: string }[]
}

const { links, texts } = JSON.parse(readFileSync('../spec/vectors/links.json', 'utf8')) as Vectors

function expected({ link = '', problem }: Vectors['texts'][number]) {
  const found = links[link]
  if (found === undefined) return problem === 'none' ? null : { link: '', chat: '', inviter: '', problem }
  const { mailbox, ...rest } = found
  return { ...rest, problem: mailbox ? null : 'no mailbox' }
}

it.each(texts)('reads a link as the node does: $name', (vector) => expect(findInvitation(vector.text)).toEqual(expected(vector)))
