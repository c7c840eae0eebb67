/** A browser inside another app keeps its storage there, and has no notifications. So nobody should make keys in one. */
import inAppSpy from 'inapp-spy'
import { isInstalled, needsHomeScreen } from '../installed/homeScreen'
import { Button } from '../ui/Button'
import { CopyButton } from '../ui/Copy'
import { t } from '../words/words'
import { Screen } from './screens'

/** An app on an iPhone's Home Screen can have the user agent of an embedded browser. */
export const isInsideApp = () => !isInstalled() && inAppSpy().isInApp

export function InsideApp({ onStay }: { onStay: () => void }) {
  const isApple = needsHomeScreen()
  return (
    <Screen
      title={isApple ? 'Open this in Safari' : 'Open this in Chrome or Firefox'}
      sentence="This page is inside another app. You would not find your chats again, and would get no notifications."
    >
      <ol className="pairing-steps">
        <li>{t('Tap “Copy link”.')}</li>
        <li>{t('Open that browser, and paste the link into its address bar.')}</li>
      </ol>
      <CopyButton look="primary" text={location.href} label={t('Copy link')} />
      <Button look="quiet" onClick={onStay}>{t('Continue anyway')}</Button>
    </Screen>
  )
}
