import { act, cleanup, render, screen } from '@testing-library/react'
import { afterEach, expect, it } from 'vitest'
import { AnchoredMenu, MenuItem } from './Menu'
import { AnchoredPopover } from './Popover'

afterEach(cleanup)

const POPUPS = {
  popover: (open: boolean, opener: HTMLElement) => (
    <AnchoredPopover open={open} anchor={opener} title="Card" onClose={() => {}}><button type="button">Inside</button></AnchoredPopover>
  ),
  menu: (open: boolean, opener: HTMLElement) => (
    <AnchoredMenu open={open} anchor={opener} back={opener} onClose={() => {}}><MenuItem icon="close" onClick={() => {}}>Inside</MenuItem></AnchoredMenu>
  ),
}

const settle = () => act(() => new Promise<void>((done) => { setTimeout(done, 50) }))

for (const [name, popup] of Object.entries(POPUPS)) {
  async function close(meanwhile: () => void) {
    render(<><div tabIndex={-1}>Opener<button type="button">Reply</button></div><input aria-label="Message" /></>)
    const opener = screen.getByText('Opener')
    const { rerender } = render(popup(true, opener))
    await settle()
    screen.getByText('Inside').focus()
    rerender(popup(false, opener))
    meanwhile()
    await settle()
  }

  it(`a ${name} that closes gives the focus back`, async () => {
    await close(() => {})
    expect(document.activeElement).toBe(screen.getByText('Opener'))
  })

  it(`a ${name} that closes leaves the focus where the user has gone on typing`, async () => {
    await close(() => screen.getByLabelText('Message').focus())
    expect(document.activeElement).toBe(screen.getByLabelText('Message'))
  })
}
