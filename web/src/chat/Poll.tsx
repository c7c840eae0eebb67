import type { Message, Poll as PollType } from '../api/types'
import { useSession, useStore, usePersonName } from '../shell/context'
import { type Direction, directionOf } from '../text/direction'
import { harmlessLine } from '../text/harmless'
import { formatList, formatNumber } from '../text/time'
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
  const { by, late = [], pending = [], text } = option
  const mine = [...by, ...late, ...pending].includes(me)
  const most = poll.limit ?? Math.max(1, ...poll.options.map((each) => each.by.length))
  const count = poll.limit === undefined ? formatNumber(by.length) : t('{n} of {limit}', { n: by.length, limit: poll.limit })
  return (
    <li>
      <button type="button" className="poll-option" dir={direction} aria-pressed={mine} disabled={!open} onClick={() => onChoose(mine)}>
        <span className="poll-bar" style={{ inlineSize: `${(100 * by.length) / most}%` }} />
        <span className="poll-mark">{mine && <Icon name={pending.includes(me) ? 'clock' : placeInLine(option, me) > 0 ? 'hourglass' : 'check'} />}</span>
        <OwnWords className="poll-text">{harmlessLine(text)}</OwnWords>
        <span className="poll-count" dir={currentDirection()}>{count}</span>
        {by.length > 0 && <span className="poll-who" dir={currentDirection()}>{list(by)}</span>}
        {late.length > 0 && <span className="poll-who" dir={currentDirection()}>{t('Next in line: {who}', { who: list(late) })}</span>}
        {pending.length > 0 && <span className="poll-who poll-pending" dir={currentDirection()}>{t('Not decided yet: {who}', { who: list(pending) })}</span>}
      </button>
      {placeInLine(option, me) > 0 && <p role="status" className="poll-late">{t('Others were faster. You’re number {n} in line.', { n: placeInLine(option, me) })}</p>}
    </li>
  )
}

/** A poll, or a list from which members claim things. A click chooses an option or gives it back. */
export function Poll({ message, open }: { message: Message; open: boolean }) {
  const session = useSession()
  const { poll } = message
  if (poll === undefined) return null
  return (
    <div className="poll">
      <ul aria-label={poll.limit === undefined ? t('Answers') : t('First come, first served')}>
        {poll.options.map((option, at) => (
          <OptionRow key={option.text} poll={poll} option={option} open={open} direction={directionOf(message.text)} onChoose={(back) => void session.attempt(session.api.choose(message.chat, message.id, at, back))} />
        ))}
      </ul>
      {poll.incomplete === true && <p className="poll-late">{t('Some messages are still missing. The result may change.')}</p>}
    </div>
  )
}
