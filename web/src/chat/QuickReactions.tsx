import type { Message } from '../api/types'
import { tonedSign } from '../emoji/habits'
import { useSession } from '../state/context'
import { MenuEmoji } from '../ui/Menu'
import { t, type Text } from '../words/words'

/** The reactions that most people need. */
const QUICK: readonly [string, Text][] = [
  ['👍', 'Thumbs up'], ['❤️', 'Heart'], ['😂', 'Laughing'], ['🎉', 'Celebration'],
  ['😮', 'Surprised'], ['😢', 'Sad'], ['🙏', 'Thanks'], ['👀', 'Eyes'],
]

export const quick = () => QUICK.map(([emoji, name]) => ({ emoji: tonedSign(emoji), name: t(name) }))

/** So many fit side by side under a finger. */
const MENU_LIMIT = 6

export const ownReactions = (message: Message) => new Set(message.reactions?.filter((reaction) => reaction.mine).map((reaction) => reaction.emoji))

/** The first reactions as a row in the message's menu. */
export function QuickReactions({ message }: { message: Message }) {
  const session = useSession()
  const mine = ownReactions(message)
  return (
    <div className="menu-emojis" role="group" aria-label={t('Reactions')}>
      {quick().slice(0, MENU_LIMIT).map(({ emoji, name }) => (
        <MenuEmoji key={emoji} emoji={emoji} label={name} on={mine.has(emoji)} onClick={() => void session.react(message, emoji, !mine.has(emoji))} />
      ))}
    </div>
  )
}
