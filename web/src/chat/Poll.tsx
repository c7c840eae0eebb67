import { useEffect, useRef, useState } from 'react'
import type { Message, Poll as PollType } from '../api/types'
import { useSession, useStore, usePersonName } from '../state/context'
import { rightsFor } from '../state/rights'
import { ownDevice } from '../state/state'
import { type Direction, directionOf } from '../text/direction'
import { harmlessLine } from '../text/harmless'
import { formatList, formatNumber } from '../text/time'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { OwnWords } from '../ui/OwnWords'
import { currentDirection, t } from '../words/words'

type Option = PollType['options'][number]

/** What an option says to this user. Everybody sees the same people in the same order. */
function usePeople({ people }: PollType) {
  const me = useStore((state) => state.node?.account ?? '')
  const nameOf = usePersonName()
  const names = new Map(people.map((person) => [person.account, nameOf(person)]))
  const list = (accounts: readonly string[]) => formatList(accounts.map((account) => (account === me ? t('you') : names.get(account) ?? '?')))
  return { me, list }
}

/** Where the user is in line for something that others were faster to claim; 0 if nowhere. */
const placeInLine = ({ late = [] }: Option, me: string) => late.indexOf(me) + 1

/** Who has an option. A vote shows at once, but who gets a place in a list only the order of the chat decides. */
function holders({ limit }: PollType, { by, pending = [], withdrawn = [] }: Option): string[] {
  return limit === undefined ? [...by.filter((account) => !withdrawn.includes(account)), ...pending] : by
}

interface OptionRowProps {
  poll: PollType
  option: Option
  open: boolean
  /** That of the question, so that all rows have their marks and counts on the same sides. */
  direction: Direction
  onChoose: (back: boolean) => void
}

function OptionRow({ poll, option, open, direction, onChoose }: OptionRowProps) {
  const { me, list } = usePeople(poll)
  const { late = [], pending = [], withdrawn = [], text } = option
  const by = holders(poll, option)
  const undecided = poll.limit === undefined ? [] : pending
  const mine = [...by, ...late, ...pending].includes(me) && !withdrawn.includes(me)
  const most = poll.limit ?? Math.max(1, ...poll.options.map((each) => holders(poll, each).length))
  const count = poll.limit === undefined ? formatNumber(by.length) : t('{n} of {limit}', { n: by.length, limit: poll.limit })
  return (
    <li>
      <button type="button" className="poll-option" dir={direction} aria-pressed={mine} disabled={!open} onClick={() => onChoose(mine)}>
        <span className="poll-bar" style={{ inlineSize: `${(100 * by.length) / most}%` }} />
        <span className={poll.several === true ? 'poll-mark poll-box' : 'poll-mark'}>{mine && <Icon name={pending.includes(me) ? 'clock' : placeInLine(option, me) > 0 ? 'hourglass' : 'check'} />}</span>
        <OwnWords className="poll-text">{harmlessLine(text)}</OwnWords>
        <span className="poll-count" dir={currentDirection()}>{count}</span>
        {by.length > 0 && <span className="poll-who" dir={currentDirection()}>{list(by)}</span>}
        {late.length > 0 && <span className="poll-who" dir={currentDirection()}>{t('Next in line: {who}', { who: list(late) })}</span>}
        {undecided.length > 0 && <span className="poll-who poll-pending" dir={currentDirection()}>{t('Not decided yet: {who}', { who: list(undecided) })}</span>}
      </button>
      {placeInLine(option, me) > 0 && <p role="status" className="poll-late">{t('Others were faster. You’re number {n} in line.', { n: placeInLine(option, me) })}</p>}
    </li>
  )
}

/** Says what this is, and how many answers one may choose. */
function Rule({ poll }: { poll: PollType }) {
  const nameOf = usePersonName()
  const closed = poll.closed_by !== undefined || poll.closing === true
  const rule = () => {
    if (poll.closed_by !== undefined) return t('Closed by {name}', { name: nameOf(poll.closed_by) })
    if (closed) return t('Being closed…')
    if (poll.limit !== undefined) return t('List · First come, first served')
    return poll.several === true ? t('Poll · Choose one or more') : t('Poll · Choose one')
  }
  return <p className="poll-rule"><Icon name={closed ? 'lock' : 'poll'} /><span>{rule()}</span></p>
}

/** Closes a poll after asking in its place. Whoever may delete a poll may close it. */
function Closer({ message }: { message: Message }) {
  const session = useSession()
  const allowed = useStore(({ rooms, node }) => {
    const chat = rooms[message.chat]?.chat
    return chat !== undefined && rightsFor(chat, ownDevice(chat, node), message).remove
  })
  const [asking, setAsking] = useState<boolean>()
  const first = useRef<HTMLButtonElement>(null)
  useEffect(() => {
    if (asking !== undefined) first.current?.focus()
  }, [asking])
  if (!allowed) return null
  const close = () => {
    first.current?.closest<HTMLElement>('[data-message]')?.focus()
    void session.attempt(session.api.closePoll(message.chat, message.id))
  }
  if (asking !== true) return <button ref={first} type="button" className="poll-close" onClick={() => setAsking(true)}>{t('Close poll…')}</button>
  const warning = t('Nobody can answer after this. It can’t be undone.')
  return (
    <div className="poll-asking" role="group" aria-label={warning}>
      <p>{warning}</p>
      <Button ref={first} onClick={() => setAsking(false)}>{t('Cancel')}</Button>
      <Button icon="lock" onClick={close}>{t('Close poll')}</Button>
    </div>
  )
}

/** A poll whose answers this device lacks. A part of them would give a wrong result. */
function WithoutResult({ poll }: { poll: PollType }) {
  return (
    <div className="poll">
      <ul>{poll.options.map(({ text }) => <li key={text}><OwnWords className="poll-text">{harmlessLine(text)}</OwnWords></li>)}</ul>
      <p className="poll-late">{t('This device lacks the answers from before you joined, so you can’t see the result or vote.')}</p>
    </div>
  )
}

/** A poll, or a list from which members claim things. A click chooses an option or gives it back. */
export function Poll({ message, open }: { message: Message; open: boolean }) {
  const session = useSession()
  const { poll } = message
  if (poll === undefined) return null
  if (message.state_missing === true) return <WithoutResult poll={poll} />
  const running = open && poll.closed_by === undefined && poll.closing !== true
  return (
    <div className="poll">
      <Rule poll={poll} />
      <ul aria-label={poll.limit === undefined ? t('Answers') : t('First come, first served')}>
        {poll.options.map((option, at) => (
          <OptionRow key={option.text} poll={poll} option={option} open={running} direction={directionOf(message.text)} onChoose={(back) => void session.attempt(session.api.choose(message.chat, message.id, at, back))} />
        ))}
      </ul>
      {poll.incomplete === true && <p className="poll-late">{t('Some messages are still missing. The result may change.')}</p>}
      {running && <Closer message={message} />}
    </div>
  )
}
