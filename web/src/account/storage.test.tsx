import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Storage } from '../api/types'
import { draw } from '../testing/draw'
import { StoragePart } from './StoragePart'

afterEach(cleanup)

it('shows how much space files take, and changes how much they may take', async () => {
  const storage: Storage = { limit: 21_474_836_480, used: 1_200_000, free: 80e9 }
  const setStorage = vi.fn(async (limit: number) => ({ ...storage, limit }))
  const { session, draw: again } = draw(<div />)
  Object.defineProperty(session, 'api', { value: { storage: { read: async () => storage, setLimit: setStorage } } })
  again(<StoragePart />)
  const field = await screen.findByRole<HTMLSelectElement>('combobox', { name: 'Files can take up to' })
  expect(screen.getByText('Files take 1.2 MB. 80 GB are free.')).toBeTruthy()
  expect(field.selectedOptions[0]?.textContent).toBe('21.5 GB')
  fireEvent.change(field, { target: { value: '50000000000' } })
  expect(setStorage).toHaveBeenCalledWith(50e9)
  expect(await screen.findByRole('option', { name: '50 GB', selected: true })).toBeTruthy()
})
