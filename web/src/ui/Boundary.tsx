import { Component, type ReactNode } from 'react'
import { t } from '../words/words'
import { Button } from './Button'

/** Shows an error in the place of a part that fails. Without it, React would empty the whole page. */
export class Boundary extends Component<{ children: ReactNode }, { failed: boolean }> {
  override state = { failed: false }

  static getDerivedStateFromError(): { failed: boolean } {
    return { failed: true }
  }

  override render(): ReactNode {
    if (!this.state.failed) return this.props.children
    return (
      <div className="failed-part" role="alert">
        <p>{t('This part can’t be shown.')}</p>
        <Button onClick={() => this.setState({ failed: false })}>{t('Try again')}</Button>
      </div>
    )
  }
}
