import { cleanup, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { DropFiles, DroppedFile } from '../api/types'
import { draw } from '../testing/draw'
import { mouseClick } from '../testing/press'
import { guardDoubleTaps } from '../ui/doubleTap'
import { DropDialog } from './DropDialog'

afterEach(cleanup)

const file = (id: string, fate: DroppedFile['fate']): DroppedFile => ({ chat: 'c', id, name: `${id}.jpg`, size: 2e6, fate, dropped: false })

function drawDialog() {
  const all = [file('safe', 'elsewhere'), file('last', 'last_copy'), file('owed', 'owed')]
  const dropFiles = vi.fn(async ({ files, dry_run: isDry, last_copies: isForced }: DropFiles) => {
    const goes = ({ fate }: DroppedFile) => isDry !== true && (fate === 'elsewhere' || (fate === 'last_copy' && isForced === true))
    const chosen = all.filter(({ id }) => files?.includes(id) !== false).map((one) => Object.assign({ ...one }, { dropped: goes(one) }))
    return { files: chosen, freed: 2e6 * chosen.filter(goes).length }
  })
  const { session, draw: again } = draw(<div />)
  Object.defineProperty(session, 'api', { value: { storage: { drop: dropFiles } } })
  again(<DropDialog open onClose={() => {}} />)
  return dropFiles
}

it('drops nothing unasked, and asks again before the last copies', async ({ onTestFinished }) => {
  const guard = new AbortController()
  guardDoubleTaps(guard.signal)
  onTestFinished(() => guard.abort())
  const dropFiles = drawDialog()
  expect(await screen.findByText('1 file (2 MB) can be fetched again, while a server or a member keeps it.')).toBeTruthy()
  expect(screen.getByText('1 file (2 MB) stays, because somebody still waits for it.')).toBeTruthy()
  expect(screen.getByText('last.jpg')).toBeTruthy()
  expect(dropFiles.mock.calls.every(([{ dry_run: isDry }]) => isDry)).toBe(true)

  mouseClick(screen.getByRole('button', { name: 'Remove from this device' }))
  const again = await screen.findByRole('button', { name: 'Remove the last copies too' })
  expect(screen.getByText('2 MB were freed.')).toBeTruthy()
  mouseClick(again, 2) // the second half of a double click
  expect(dropFiles.mock.calls.some(([{ last_copies: isForced }]) => isForced)).toBe(false)

  mouseClick(again)
  expect(await screen.findByText('4 MB were freed.')).toBeTruthy()
  expect(dropFiles.mock.lastCall?.[0]).toMatchObject({ files: ['last'], last_copies: true })
})
