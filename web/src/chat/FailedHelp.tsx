import type { Problem } from '../api/types'
import { Button } from '../ui/Button'
import { detailOf, headingOf } from '../words/fromNode'
import { t } from '../words/words'

interface FailedHelpProps {
  problem: Problem | undefined
  text: string
  /** Missing if it cannot be sent again. */
  onRetry?: (button: HTMLElement) => void
  /** Missing if the node has stored the message already. */
  onDiscard?: () => void
}

/** Says why a message was not sent, with buttons to send it again, copy or delete it. */
export function FailedHelp({ problem, text, onRetry, onDiscard }: FailedHelpProps) {
  return (
    <div className="failed-help" role="alert">
      <p><strong>{headingOf(problem ?? { code: 'page', title: t('Not sent'), detail: '' })}</strong> {problem === undefined ? '' : detailOf(problem)}</p>
      {onRetry !== undefined && <Button onClick={(event) => onRetry(event.currentTarget)}>{t('Send again')}</Button>}
      {text !== '' && <Button look="quiet" onClick={() => void navigator.clipboard.writeText(text)}>{t('Copy')}</Button>}
      {onDiscard !== undefined && <Button look="quiet" onClick={onDiscard}>{t('Delete')}</Button>}
    </div>
  )
}
