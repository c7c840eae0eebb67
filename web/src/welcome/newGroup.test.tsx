import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { chat, member } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { StartForm } from './StartForm'

afterEach(cleanup)

const press = (name: string) => fireEvent.click(screen.getByRole('button', { name }))

function show(names: string[]) {
  const { session } = withApi({}, <StartForm />, [chat({ members: ['alice', ...names].map((name) => member(name)) })])
  fireEvent.change(screen.getByLabelText('Chat name'), { target: { value: 'Hike' } })
  return vi.spyOn(session, 'createChat').mockResolvedValue(true)
}

it('creates a group with the people who are selected', async () => {
  const createChat = show(['bob', 'carol'])
  for (const name of ['Add bob', 'Add carol', 'Add bob']) press(name)
  await act(async () => press('Create chat'))
  expect(createChat).toHaveBeenCalledWith('Hike', [member('carol').account], false)
})

it('shows everybody who is selected while the user searches, and is not submitted from the search field', () => {
  show(Array.from('bcdefghijklmnz', (letter) => letter.repeat(3)))
  press('Add bbb')
  const search = screen.getByLabelText('Find a person')
  fireEvent.change(search, { target: { value: 'zz' } })
  const submits = fireEvent.keyDown(search, { key: 'Enter' })
  expect(submits).toBe(false)
  press('Add zzz')
  expect(screen.getAllByRole('button', { pressed: true })).toHaveLength(2)
})
