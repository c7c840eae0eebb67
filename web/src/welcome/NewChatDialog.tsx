import { useEffect, useRef, useState } from 'react'
import { UseHomeServerOnce } from '../server/HomeServer'
import { useStore } from '../state/context'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Icon, type IconName } from '../ui/Icon'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'
import { JoinForm } from './JoinForm'
import { People } from './People'
import { StartForm } from './StartForm'

type Step = 'choose' | 'group' | 'join'

const FIRST_CONTROL = '.new-chat :is(input, button)'

function Choice({ icon, label, onClick }: { icon: IconName; label: string; onClick: () => void }) {
  return (
    <button type="button" className="member row-button" onClick={onClick}>
      <span className="avatar tile-notes" aria-hidden="true"><Icon name={icon} /></span><span className="member-name">{label}</span>
    </button>
  )
}

/** Opens a chat with a person, or leads to the one form that starts or joins a group. */
export function NewChatDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  const isInvited = useStore((state) => state.invitedBy !== null)
  const isJoining = useStore((state) => state.join !== null)
  const [step, setStep] = useState<Step>('choose')
  const [wasOpen, setWasOpen] = useState(false)
  if (open !== wasOpen) {
    setWasOpen(open)
    if (open) setStep(isJoining ? 'join' : 'choose')
  } else if (open && isInvited && step !== 'join') {
    setStep('join')
  }
  const hasStepped = useRef(false)
  const go = (next: Step) => {
    hasStepped.current = true
    setStep(next)
  }
  useEffect(() => {
    if (hasStepped.current) document.querySelector<HTMLElement>(FIRST_CONTROL)?.focus() // the pressed button is gone
    hasStepped.current = false
  }, [step])
  const canGoBack = step === 'group' || (step === 'join' && !isInvited && !isJoining) // a join's progress has its own button
  const titles = { choose: t('New chat'), group: t('New group'), join: t('Join a chat') }
  return (
    <Dialog open={open} onClose={onClose} title={titles[step]} first={isTouchScreen() ? undefined : FIRST_CONTROL} last=".composer-field">
      <div className="new-chat">
        {step === 'choose' && (
          <People onDone={onClose}>
            <div className="people-list">
              <Choice icon="people" label={titles.group} onClick={() => go('group')} />
              <Choice icon="link" label={titles.join} onClick={() => go('join')} />
            </div>
          </People>
        )}
        {step === 'group' && <StartForm onDone={onClose} />}
        {step === 'join' && isInvited && <p className="hint">{t('Your invite link is filled in.')}</p>}
        {step === 'join' && <JoinForm onDone={onClose} />}
        {open && step !== 'join' && <UseHomeServerOnce />}
        {canGoBack && <Button look="quiet" icon="back" onClick={() => go('choose')}>{t('Back')}</Button>}
      </div>
    </Dialog>
  )
}
