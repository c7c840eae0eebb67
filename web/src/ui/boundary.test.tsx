import { cleanup, fireEvent, render, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import { Boundary } from './Boundary'

afterEach(cleanup)

it('shows an error in the place of a part that fails, and tries it again', () => {
  let broken = true
  const Part = () => {
    if (broken) throw new Error('broken')
    return <p>the part</p>
  }
  render(<><Boundary><Part /></Boundary><p>the rest</p></>, { onCaughtError: () => undefined })
  expect(document.body.textContent).toBe('This part can’t be shown.Try againthe rest')
  broken = false
  fireEvent.click(screen.getByRole('button', { name: 'Try again' }))
  expect(document.body.textContent).toBe('the partthe rest')
})
