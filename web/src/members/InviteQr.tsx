import { QrButton } from '../account/QrButton'
import { isWebLink, shortInvitation } from '../text/invitation'
import { t } from '../words/words'

/** A button that shows the invitation as a QR code. */
export function InviteQr({ link, byMail }: { link: string; byMail: boolean }) {
  return (
    <QrButton
      text={shortInvitation(link, byMail)}
      title={t('The invitation as a QR code')}
      description={byMail && isWebLink(link) ? t('Anyone who scans the code can join.') : t('Your guest scans it, and pastes the text under “Join a chat” in DeMes, on a computer or Android. Anyone who sees the code can join.')}
    />
  )
}
