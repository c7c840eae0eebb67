import { type ReactNode, useSyncExternalStore } from 'react'
import { useRequest } from '../account/useRequest'
import { ExcerptQuestion } from '../push/ExcerptChoice'
import { useSession, useStore } from '../state/context'
import type { State } from '../state/state'
import { storedAnswers } from '../state/storage'
import { Button } from '../ui/Button'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { NobodyWakes, unwokenChats } from './NobodyWakes'
import { SaveWords } from './SaveWords'
import { turnWakeOff, turnWakeOn } from './wake'
import { hidesText, isSubscribed, usesServer, useWake, useWakeState, type WakeState } from './wakeState'
import { describeTrouble, WakeStatus } from './WakeStatus'

/** After so many messages, an offer in the list that the user ignores gives way to the 24 words. */
const IGNORED_AFTER = 10

const hasCompany = ({ rooms }: State) => Object.values(rooms).some(({ chat }) => chat.members.length > 1)

/** The list and a chat on a narrow screen each show the hint. */
const answers = new EventTarget()

function watchAnswers(onChange: () => void): () => void {
  answers.addEventListener('answer', onChange)
  return () => answers.removeEventListener('answer', onChange)
}

/** Whether the user has yet to dismiss a hint, and the function that does so. */
function useUnanswered(question: string): [boolean, () => void] {
  const answer = () => {
    storedAnswers.set(question)
    answers.dispatchEvent(new Event('answer'))
  }
  return [useSyncExternalStore(watchAnswers, () => !storedAnswers.get(question)), answer]
}

function Offer({ onAnswer }: { onAnswer: () => void }) {
  const session = useSession()
  const { problem, busy, run } = useRequest()
  const turnOn = () => run(() => turnWakeOn(session).then(onAnswer))
  return (
    <section className="list-hint" aria-label={t('Notifications')}>
      <p><strong>{t('Get notified about new messages?')}</strong> {t('Your browser’s maker then sees when a server notifies you, and from where, but no names or texts.')}</p>
      <ProblemText problem={problem} />
      <div className="account-buttons">
        <Button look="primary" aria-busy={busy} onClick={() => busy || void turnOn()}>{t('Turn on')}</Button>
        <Button look="quiet" onClick={onAnswer}>{t('Not now')}</Button>
      </div>
    </section>
  )
}

/** Says why notifications do not arrive. Without `onDismiss`, the other choice is to turn them off. */
function Trouble({ state, onDismiss }: { state: WakeState; onDismiss?: () => void }) {
  const session = useSession()
  const { problem, busy, run } = useRequest()
  return (
    <section className="list-hint" aria-label={t('Notifications')}>
      <WakeStatus state={state} />
      <ProblemText problem={problem} />
      <div className="account-buttons">
        <Button look="primary" aria-busy={busy} onClick={() => busy || void run(() => turnWakeOn(session))}>{state.kind === 'stopped' ? t('Turn on') : t('Try again')}</Button>
        <Button look="quiet" onClick={onDismiss ?? (() => void run(() => turnWakeOff(session.api)))}>{onDismiss === undefined ? t('Turn off') : t('Dismiss')}</Button>
      </div>
    </section>
  )
}

function Unwoken({ onDismiss }: { onDismiss: () => void }) {
  return (
    <section className="list-hint" aria-label={t('Notifications')}>
      <NobodyWakes />
      <div className="account-buttons"><Button look="quiet" onClick={onDismiss}>{t('Dismiss')}</Button></div>
    </section>
  )
}

/** Names a failure, which is shown until the user dismisses it, and again the next day. */
const troubleOf = (state: WakeState | null) => `wake ${state?.kind} ${new Date().toDateString()}`

/**
 * Reports when a browser's notifications fail, and warns once of each chat in which nobody sends them. Then it offers
 * notifications once, and previews. Otherwise it shows its children.
 */
export function WakeHint({ isInChat = false, children }: { isInChat?: boolean; children?: ReactNode }) {
  const [wake, state] = [useWake(), useWakeState()]
  const canTurnOn = state?.kind === 'off'
  const [isTroubleShown, dismissTrouble] = useUnanswered(troubleOf(state))
  const [hasServer, isTextHidden] = [useStore(usesServer), hidesText.useValue()]
  const canPreview = hasServer && !isTextHidden && state !== null && isSubscribed(state)
  const [isOffered, answerOffer] = useUnanswered('wake')
  const [isWarned, answerWarning] = useUnanswered(`serverless ${useStore((state) => unwokenChats(state).map(({ id }) => id).join())}`)
  const [isShared, isUnwoken] = [useStore(hasCompany), useStore((state) => unwokenChats(state).length > 0)]
  const unlessIgnored = (offer: ReactNode) => (isInChat ? offer : <SaveWords minMessages={IGNORED_AFTER}>{offer}</SaveWords>)
  if (state?.kind === 'revoked' || state?.kind === 'stopped') return <Trouble state={state} />
  if (state !== null && describeTrouble(state) !== null && isTroubleShown) return <Trouble state={state} onDismiss={dismissTrouble} />
  if (isUnwoken && isWarned) return <Unwoken onDismiss={answerWarning} />
  if (canTurnOn && isOffered && isShared) return unlessIgnored(<Offer onAnswer={answerOffer} />)
  if (canPreview && wake !== null && wake.previews === undefined) return unlessIgnored(<ExcerptQuestion />)
  return children
}
