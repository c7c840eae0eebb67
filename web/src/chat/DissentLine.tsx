import type { Chat } from '../api/types'
import { useNames, useSession, useStore } from '../state/context'
import type { OrderNotice } from '../state/dissent'
import { harmlessName } from '../text/harmless'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'

/** Names the members who have the chat in another order. It blames nobody: a third member may have misled them. */
export function DissentLine({ chat }: { chat: Chat }) {
  const names = useNames(chat)
  const who = [...new Set(chat.dissenters?.map((device) => displayName(names, device)))]
  const [name] = who
  if (name === undefined) return null
  const title = who.length === 1
    ? t('{name} has this chat in a different order.', { name })
    : t('{who} have this chat in a different order.', { who: formatList(who) })
  const advice = t('If it lasts although you all open DeMes, an admin can remove them.')
  return (
    <div className="banner">
      <Icon name="info" />
      <p>{title} {t('This usually fixes itself.')} {advice}</p>
    </div>
  )
}

function noticeText(notice: OrderNotice): string {
  if (notice.kind === 'reordered') {
    return t('The members had this chat in two different orders. This device has taken the other one.')
  }
  const name = harmlessName(notice.name)
  return t('{name} sent the members different versions of this chat. The chat continues without that device.', { name })
}

/** Says how two orders were resolved, until the user dismisses it. */
export function OrderNoticeLine({ chat }: { chat: Chat }) {
  const { store } = useSession()
  const notice = useStore((state) => state.rooms[chat.id]?.orderNotice)
  if (notice === undefined) return null
  const dismiss = () => {
    store.dispatch({ type: 'order notice dismissed', chat: chat.id })
    if (!isTouchScreen()) document.querySelector<HTMLElement>('.composer-field')?.focus() // the pressed button is gone
  }
  return (
    <div className="banner banner-notice">
      <Icon name="info" />
      <p className="banner-words">{noticeText(notice)}</p>
      <IconButton label={t('Dismiss')} icon="close" onClick={dismiss} />
    </div>
  )
}
