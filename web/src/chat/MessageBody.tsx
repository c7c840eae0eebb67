import type { Message } from '../api/types'
import { AppCard } from '../apps/AppCard'
import { CallLine } from '../calls/CallLine'
import { MessageFiles } from '../files/MessageFiles'
import { CoveredFiles } from '../imports/CoveredFiles'
import { PlaceCard } from '../places/PlaceCard'
import { LinkCard } from '../previews/LinkCard'
import { hasDisappeared } from '../state/gone'
import { isReadable } from '../state/rights'
import { Icon, type IconName } from '../ui/Icon'
import { detailOf, titleOf } from '../words/fromNode'
import { t } from '../words/words'
import { MessageText } from './MessageText'

/** Returns what to show instead of the text, or null if the text is shown. */
export function placeholderFor(message: Message): { icon: IconName; title: string; detail: string } | null {
  if (message.deleted_here === true) return { icon: 'trash', title: t('Deleted from this device'), detail: t('You deleted it only here.') }
  if (hasDisappeared(message, Date.now())) return { icon: 'hourglass', title: t('Message disappeared'), detail: t('Its timer ran out.') }
  if (message.deleted === true) return { icon: 'trash', title: t('Message deleted'), detail: t('Deleted by its author or an admin.') }
  if (isReadable(message)) return null
  if (message.problem?.code === 'no-keys') {
    return { icon: 'lock', title: t('Waiting for this message…'), detail: detailOf(message.problem) }
  }
  if (message.problem?.code === 'needs-update') {
    return { icon: 'hourglass', title: t('This message needs a newer version of DeMes'), detail: t('It is kept, and you can read it after the update.') }
  }
  return { icon: 'failed', title: message.problem === undefined ? t('This message can’t be shown') : titleOf(message.problem), detail: message.problem === undefined ? '' : detailOf(message.problem) }
}

/** The text of a message, or the reason why there is none. */
export function MessageBody({ message }: { message: Message }) {
  const instead = placeholderFor(message)
  if (instead === null && message.call !== undefined) return <CallLine message={message} />
  if (instead === null) {
    const { location, link_preview: preview } = message
    const text = location === undefined ? message.text : ''
    const files = message.app === undefined && message.files !== undefined && <MessageFiles chat={message.chat} files={message.files} members={message.members} sentAt={message.sent_at} said={message} />
    return (
      <>
        {message.app !== undefined && message.files?.[0] !== undefined && <AppCard message={message} app={message.app} file={message.files[0]} />}
        {files !== false && message.imported?.spoiler === true ? <CoveredFiles>{files}</CoveredFiles> : files}
        {location !== undefined && <PlaceCard place={location} />}
        {preview !== undefined && <LinkCard preview={preview} />}
        {text !== '' && <MessageText text={text} tree={message.tree} />}
        {message.imported?.missing === true && <p className="message-placeholder">{t('The export lacks this file.')}</p>}
        {message.newer === true && <p className="message-placeholder">{t('A part of this needs a newer version of DeMes')}</p>}
      </>
    )
  }
  return (
    <p className="message-placeholder" title={instead.detail}>
      <Icon name={instead.icon} />
      <span>{instead.title}</span>
    </p>
  )
}
