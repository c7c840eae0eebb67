/** Names the members whom the mailbox does not bring a large file. */
import type { Chat, Member } from '../api/types'
import { usePersonName, useStore } from '../state/context'
import { formatList, formatNumber } from '../text/time'
import { t } from '../words/words'

const MAX_NAMES = 5

/** Reports whether a member is a browser that no server links. */
export const isMailOnly = ({ browser, linkable }: Member) => browser === true && linkable !== true

/** Joins the first distinct names, and counts the rest. */
export function someNames(all: string[]): string {
  const names = [...new Set(all)]
  return names.length > MAX_NAMES ? `${formatList(names.slice(0, MAX_NAMES))} (+${formatNumber(names.length - MAX_NAMES)})` : formatList(names)
}

interface LeftOutProps {
  chat: string
  size: number
  /** Only these devices count: the others have the file. */
  among?: readonly string[]
  /** The file is a photo that was sent without a reduced copy. */
  lacksCopy?: boolean
}

/** One line; nothing if everybody gets a file of this size. */
export function LeftOut({ chat, size, among, lacksCopy = false }: LeftOutProps) {
  const nameOf = usePersonName()
  const members: Chat['members'] = useStore((state) => state.rooms[chat]?.chat.members) ?? []
  const left = members.filter(({ device, mail_limit: limit = Infinity }) => size > limit && among?.includes(device) !== false)
  const browsers = left.filter(isMailOnly).map((member) => nameOf(member))
  const others = left.filter((member) => !isMailOnly(member)).map((member) => nameOf(member))
  if (left.length === 0) return null
  const hasKeeper = members.some(({ keeper, online, server }) => keeper && (online || server !== undefined))
  const who = someNames(others)
  const way = hasKeeper ? t('It reaches {who} through the server, once that has it.', { who }) : t('It reaches {who} only when you can connect.', { who })
  return (
    <p className={among === undefined ? 'left-out' : 'file-original'} role={among === undefined ? 'status' : undefined} dir="auto">
      {lacksCopy ? t('This photo is too large for the mailbox, and has no smaller copy.') : t('Too large for the mailbox.')}
      {browsers.length > 0 && ` ${t('It won’t reach {who} in a browser.', { who: someNames(browsers) })}`}
      {others.length > 0 && ` ${way}`}
    </p>
  )
}
