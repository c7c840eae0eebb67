import { useState } from 'react'
import type { Chat } from '../api/types'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { KeeperGuide } from './KeeperGuide'
import { OpenLinks } from './OpenLinks'
import { useOpenLinks } from './useOpenLinks'

interface AddKeeperProps {
  chat: Chat
  names: Map<string, string>
  me: string
  /** Whether the text above already says what the server is for. */
  isExplained?: boolean
}

function Offer({ isExplained = false, ...about }: AddKeeperProps) {
  const [guiding, setGuiding] = useState(false)
  return (
    <div className={isExplained ? undefined : 'details-part'}>
      {!isExplained && <p className="hint">{t('A server can hold messages and files for members who are offline.')}</p>}
      <OpenLinks {...useOpenLinks(about.chat)} />
      <Button icon="plus" onClick={() => setGuiding(true)}>{t('Add your own server')}</Button>
      <KeeperGuide {...about} open={guiding} onClose={() => setGuiding(false)} />
    </div>
  )
}

/** Leads to the guide, with the links whose keeper has not come. */
export function AddKeeper(about: AddKeeperProps) {
  const { chat, me } = about
  const isKeeper = chat.members.some((member) => member.keeper && member.device === me)
  return isKeeper ? null : <Offer {...about} />
}
