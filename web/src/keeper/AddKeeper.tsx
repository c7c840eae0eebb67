import { useState } from 'react'
import type { Chat } from '../api/types'
import { useCan, useStore } from '../state/context'
import { usesMailbox } from '../state/mailbox'
import { isGroup } from '../state/partner'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { KeeperGuide } from './KeeperGuide'
import { OpenLinks } from './OpenLinks'
import { useOpenLinks } from './useOpenLinks'

interface AddKeeperProps {
  chat: Chat
  names: Map<string, string>
  me: string
}

function Offer(about: AddKeeperProps) {
  const [guiding, setGuiding] = useState(false)
  return (
    <div className="details-part">
      <p className="hint">{t('A computer that stays on can hold messages and files for members who are offline.')}</p>
      <OpenLinks {...useOpenLinks(about.chat)} />
      <Button icon="plus" onClick={() => setGuiding(true)}>{t('Add an always-on computer')}</Button>
      <KeeperGuide {...about} open={guiding} onClose={() => setGuiding(false)} />
    </div>
  )
}

/** Leads to the guide, with the links whose keeper has not come. A private chat that uses a mailbox needs no keeper. */
export function AddKeeper(about: AddKeeperProps) {
  const { chat, me } = about
  const canConnect = useCan('connections')
  const wouldHelp = useStore((state) => isGroup(chat) || !usesMailbox(state, chat))
  const isKeeper = chat.members.some((member) => member.keeper && member.device === me)
  return canConnect && wouldHelp && !isKeeper ? <Offer {...about} /> : null
}
