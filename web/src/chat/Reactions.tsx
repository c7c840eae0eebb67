import type { Message, Reaction } from '../api/types'
import { useSession, useStore } from '../state/context'
import { harmlessEmoji } from '../text/harmless'
import { displayName } from '../text/namesakes'
import { formatNumber, formatList } from '../text/time'
import { t } from '../words/words'

interface ReactionsProps {
  message: Message
  names: Map<string, string>
  me: string
  /** Whether the user can react. */
  open: boolean
}

/** Describes a reaction: "👍 2 by Ann and you". */
function described(reaction: Reaction, names: Map<string, string>, me: string, account: string | undefined): string {
  const who = reaction.by.map((peer) => (peer.device === me || (account !== undefined && peer.account === account) ? t('you') : displayName(names, peer)))
  return t('{emoji} {n} by {who}', { emoji: harmlessEmoji(reaction.emoji), n: reaction.by.length, who: formatList(who) })
}

/** The reactions to a message. A click adds or removes the user's own. */
export function Reactions({ message, names, me, open }: ReactionsProps) {
  const session = useSession()
  const account = useStore((state) => state.node?.account)
  const { reactions } = message
  if (reactions === undefined || reactions.length === 0) return null
  return (
    <ul className="reactions" aria-label={t('Reactions')}>
      {reactions.map((reaction) => (
        <li key={reaction.emoji}>
          <button
            type="button"
            className="reaction"
            aria-pressed={reaction.mine}
            aria-label={described(reaction, names, me, account)}
            title={described(reaction, names, me, account)}
            disabled={!open}
            onClick={() => void session.react(message, reaction.emoji, !reaction.mine)}
          >
            <bdi className="reaction-emoji">{harmlessEmoji(reaction.emoji)}</bdi>{' '}
            <span className="reaction-count">{formatNumber(reaction.by.length)}</span>
          </button>
        </li>
      ))}
    </ul>
  )
}
