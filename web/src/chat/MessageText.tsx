import { createContext, Fragment, memo, type ReactNode, useContext } from 'react'
import type { TextNode } from '../api/types'
import { PersonLink } from '../members/PersonLink'
import { addressOf } from '../text/address'
import { type Direction, directionOf } from '../text/direction'
import { isLarge } from '../text/emoji'
import { harmlessText } from '../text/harmless'
import { directionIn, runsOf } from '../text/lines'
import { CopyIcon } from '../ui/Copy'
import { withPhoneNumbers } from '../ui/phoneNumbers'
import { t } from '../words/words'
import { Spoiler } from './Spoiler'

/** The user's account, whose mentions stand out. */
export const Mentioned = createContext('')

function Mention({ text, accounts, all }: { text: string; accounts?: string[]; all?: boolean }) {
  const mine = useContext(Mentioned)
  if (all === true) return <bdi className="mention mention-you">{text}</bdi>
  const who = accounts === undefined || accounts.length === 0 ? null : accounts.includes(mine) ? 'you' : 'member'
  const person = { account: accounts?.length === 1 ? accounts[0] : undefined, name: text.replace(/^@/u, '') }
  return <PersonLink person={person}><bdi className={who === null ? undefined : `mention mention-${who}`}>{text}</bdi></PersonLink>
}

function Link({ text, href }: { text: string; href: string }) {
  const address = addressOf(text, href)
  if (address === null) return <bdi>{text}</bdi>
  return <a href={address.href} target="_blank" rel="noreferrer noopener">{address.text}</a>
}

function Code({ text }: { text: string }) {
  return (
    <div className="code-block">
      <pre tabIndex={0} aria-label={t('Program code')}><code>{text}</code></pre>
      <CopyIcon text={text} label={t('Copy code')} />
    </div>
  )
}

// The parts of a text never change their order.
// oxlint-disable-next-line no-array-index-key
const parts = (nodes: readonly TextNode[], around: Direction) => nodes.map((node, at) => <Part key={at} node={node} around={around} />)

/** A paragraph or an item. It has the direction of its last lines, and earlier lines that run the other way are blocks in it. */
function Lines({ as: Block, nodes, around }: { as: 'p' | 'li'; nodes: readonly TextNode[]; around: Direction }) {
  const runs = runsOf(nodes, around)
  const own = Block === 'p' ? runs.at(-1) : runs[0]
  return (
    <Block dir={own?.direction}>
      {runs.map((run, at) => (
        // oxlint-disable-next-line no-array-index-key
        run === own ? <Fragment key={at}>{parts(run.nodes, run.direction)}</Fragment> : <span key={at} className="lines" dir={run.direction}>{parts(run.nodes, run.direction)}</span>
      ))}
    </Block>
  )
}

function Part({ node, around }: { node: TextNode; around: Direction }): ReactNode {
  const text = harmlessText(node.text ?? '')
  const { children = [] } = node
  const direction = directionIn(children) ?? around
  switch (node.kind) {
    case 'paragraph': return <Lines as="p" nodes={children} around={around} />
    case 'code-block': return <Code text={text} />
    case 'quote': return <blockquote dir={direction}>{parts(children, direction)}</blockquote>
    case 'list': return node.start === undefined ? <ul>{parts(children, direction)}</ul> : <ol start={node.start}>{parts(children, direction)}</ol>
    case 'item': return <Lines as="li" nodes={children} around={around} />
    case 'bold': return <strong>{parts(children, around)}</strong>
    case 'italic': return <em>{parts(children, around)}</em>
    case 'struck': return <s>{parts(children, around)}</s>
    case 'code': return <code>{text}</code>
    case 'link': return <Link text={text} href={node.href ?? ''} />
    case 'mention': return <Mention text={text} accounts={node.accounts} all={node.all} />
    case 'text': return node.hidden === undefined ? withPhoneNumbers(text, around) : <Spoiler key={JSON.stringify(node.hidden)}>{parts(node.hidden, around)}</Spoiler>
  }
}

interface Said {
  text: string
  tree?: TextNode[]
}

const blocksOf = ({ text, tree }: Said): TextNode[] => tree ?? [{ kind: 'paragraph', children: [{ kind: 'text', text }] }]
const firstDirection = (said: Said) => directionIn(blocksOf(said)) ?? directionOf(said.text)

/** Returns the direction of a message's last line, which the time follows. The element around `MessageText` must have it. */
export function lastDirection(said: Said): Direction {
  const last = blocksOf(said).at(-1)
  return (last?.kind === 'paragraph' ? runsOf(last.children ?? [], firstDirection(said)).at(-1)?.direction : undefined) ?? firstDirection(said)
}

/** Renders a message's text as React elements. Nothing in it is ever parsed as HTML. */
export const MessageText = memo(function MessageText(said: Said) {
  return <div className={isLarge(said.text) ? 'text text-large' : 'text'}>{parts(blocksOf(said), firstDirection(said))}</div>
})
