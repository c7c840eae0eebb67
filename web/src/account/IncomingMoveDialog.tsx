/** Shows the new phone how far the move is. It opens by itself, once, and closes when the move ends. */
import { useState } from 'react'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { type Move, MoveWaits } from './MoveWaits'

export function IncomingMoveDialog({ move }: { move: Move }) {
  const [isOpen, setIsOpen] = useState(true)
  const isReady = move.linked === true && move.finishing !== true && (move.waits ?? []).length === 0
  return (
    <Dialog open={isOpen} onClose={() => setIsOpen(false)} title={t('Move to this phone')}>
      <div className="stack">
        <p role="status">{isReady ? t('Everything is here. Finish the move on your old phone.') : t('Keep DeMes open on both devices.')}</p>
        <MoveWaits move={move} />
      </div>
    </Dialog>
  )
}
