/** The screens of the browser app while no node runs. Each has a title, one main button and at most one sentence. */
import { type ReactNode, useEffect, useRef } from 'react'
import { needsHomeScreen } from '../installed/homeScreen'
import { harmlessLine, harmlessName } from '../text/harmless'
import { Button } from '../ui/Button'
import { CopyButton } from '../ui/Copy'
import { Logo } from '../ui/Logo'
import { reloadPage } from '../ui/reload'
import { shared } from '../ui/shared'
import { t, type Text } from '../words/words'
import type { Invitation } from './invite'
import { NodeError } from './node/bridge'
import type { Obstacle } from './obstacles'
import { hasMoveLink } from './moveLink'
import { hasSetupLink } from './setupLink'

/** How much of the program has been downloaded, from 0 to 1. */
export const downloaded = shared(0)

export function Screen({ title, sentence, children }: { title: Text; sentence?: Text; children?: ReactNode }) {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    if (document.activeElement === document.body) heading.current?.focus() // so that screen readers announce the new screen
  }, [title])
  return (
    <main className="welcome">
      <div className="card entrance">
        <Logo className="logo logo-large" />
        <h1 ref={heading} tabIndex={-1}>{t(title)}</h1>
        {sentence !== undefined && <p className="hint">{t(sentence)}</p>}
        {children}
      </div>
    </main>
  )
}

export function DownloadBar() {
  return <progress className="meter" value={downloaded.useValue()} aria-label={t('Loading DeMes…')} />
}

/** Hands a link to the installed program. An iPhone has none. */
export function OpenInDemes({ link }: { link: string }) {
  return needsHomeScreen() ? null : <a className="button" href={link}>{t('Open in DeMes')}</a>
}

type Words = [title: Text, sentence: Text]

const OBSTACLES: Record<Obstacle | NonNullable<Invitation['problem']> | 'no invite', Words> = {
  'insecure': ['This address isn’t secure', 'DeMes runs only at an address that begins with https.'],
  'framed': ['DeMes needs a tab of its own', 'Open this address directly, not inside another page.'],
  'no wasm': ['This browser can’t run DeMes', 'WebAssembly is off, as in Lockdown Mode: allow it for this site, or use another browser.'],
  'unsupported': ['This browser can’t keep your chats', 'Update it, or use a recent Chrome, Firefox or Safari.'],
  'old ios': ['DeMes needs iOS 18.4 or newer', 'Update this device under Settings → General → Software Update, then open the link again.'],
  'private': ['This window can’t keep your chats', 'Open this page in a window that isn’t private, and let it store data.'],
  'full': ['There is no room for your chats', 'Free some space on this device, then reload this page.'],
  'damaged': ['This invite link is damaged', 'Ask for the link again, and open it whole.'],
  'several': ['This text has several different links', 'Paste only the one that you want to use.'],
  'no invite': ['This is not an invite link', 'For a device link or your 24 words, choose “I already use DeMes”.'],
  'no mailbox': ['This link doesn’t work in a browser', 'Ask whoever invited you to turn on the chat’s mailbox and send a new link.'],
}

/** Says why this browser cannot join. `onSkip` goes on without the invitation. */
export function Refusal({ why, invitation, onSkip }: { why: keyof typeof OBSTACLES; invitation: Invitation | null; onSkip?: () => void }) {
  const [title, sentence] = OBSTACLES[why]
  return (
    <Screen title={title} sentence={sentence}>
      {invitation !== null && invitation.link !== '' && <OpenInDemes link={invitation.link} />}
      {onSkip !== undefined && <Button look="quiet" onClick={onSkip}>{t('Continue without the link')}</Button>}
    </Screen>
  )
}

export function MaybePrivate({ onDeny }: { onDeny: () => void }) {
  return (
    <Screen title="This looks like a private window" sentence="It would delete your chats when it closes, so open this page in a normal one.">
      <CopyButton look="primary" text={location.href} label={t('Copy link')} />
      <Button look="quiet" onClick={onDeny}>{t('Continue anyway')}</Button>
    </Screen>
  )
}

/** Guides the user of an iPhone to install first, because Safari and the Home Screen share no storage. */
export const Inviter = ({ name }: { name: string }) => harmlessLine(name) !== '' && <p>{t('The link says it’s from {name}.', { name: harmlessName(name) })}</p>

export function InstallFirst({ invitation, onStay }: { invitation: Invitation | null; onStay: () => void }) {
  const invited = invitation !== null || hasSetupLink(location.hash)
  const moves = hasMoveLink(location.hash)
  const lastStep = invited ? t('Open DeMes there, and join. If it asks for the invite, paste it.') : t('Open DeMes there.')
  return (
    <Screen title="Add DeMes to your Home Screen">
      {invitation !== null && <Inviter name={invitation.inviter} />}
      <ol className="pairing-steps">
        {invited && <li>{t('Tap “Copy invite”.')}</li>}
        <li>{t('Tap Share. It may be in the ⋯ menu.')}</li>
        <li>{t('Tap “Add to Home Screen”, then “Add”.')}</li>
        <li>{lastStep} {moves && t('If it doesn’t know the link, tap “I already use DeMes” and paste it.')}</li>
      </ol>
      {moves && <CopyButton look="primary" text={location.href} label={t('Copy link')} />}
      {invited && <CopyButton look="primary" text={location.href} label={t('Copy invite')} />}
      <Button look="quiet" onClick={onStay}>{t('Use it in this browser instead')}</Button>
    </Screen>
  )
}

export function OtherTab({ wasHere = false, onTakeOver }: { wasHere?: boolean; onTakeOver: () => void }) {
  return (
    <Screen title={wasHere ? 'DeMes has moved to another tab' : 'DeMes is open in another tab'} sentence="It runs in one tab at a time.">
      <Button look="primary" onClick={onTakeOver}>{t('Use it here')}</Button>
    </Screen>
  )
}

export function Loading({ tookOver }: { tookOver: boolean }) {
  return <Screen title="Loading DeMes…" sentence={tookOver ? 'If this takes long, close the other tab.' : undefined}><DownloadBar /></Screen>
}

/** By the code of a NodeError. */
const FAILURES: Partial<Record<string, Words>> = {
  'download': ['DeMes couldn’t be loaded', 'Check your connection, then try again.'],
  'unsupported': OBSTACLES.unsupported,
  'storage-full': OBSTACLES.full,
  'profile-newer': ['Your chats need a newer DeMes', 'Go online, close its other tabs, and reload in a minute.'],
  'profile-damaged': ['Your chats in this browser are damaged', 'If reloading doesn’t help, clear this site’s data and restore a backup.'],
}
const STOPPED: Words = ['DeMes has stopped', 'Your chats are kept.']

/** Says that the node has stopped, or has never started. */
export function Stopped({ error }: { error: unknown }) {
  const [title, sentence] = FAILURES[error instanceof NodeError ? error.code : ''] ?? STOPPED
  return (
    <Screen title={title} sentence={sentence}>
      <Button look="primary" onClick={reloadPage}>{t('Reload')}</Button>
      <details className="hint"><summary>{t('Details')}</summary><code dir="ltr">{error instanceof Error ? error.message : String(error)}</code></details>
    </Screen>
  )
}
