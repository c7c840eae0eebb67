import { useState } from 'react'
import type { Chat } from '../api/types'
import { nextSettings } from '../details/pending'
import { HistoryChoice } from '../members/HistoryChoice'
import { isGroup } from '../state/partner'
import { t } from '../words/words'

/** Asks to turn the history on before an import is shared. The switch stays once it is on. */
export function LaterGuests({ chat }: { chat: Chat }) {
  const [wasOff] = useState(nextSettings(chat).history !== true)
  if (!wasOff || !isGroup(chat)) return null
  return (
    <>
      <p className="hint">{t('People who join later get it only if they see earlier messages.')}</p>
      <HistoryChoice chat={chat} />
    </>
  )
}
