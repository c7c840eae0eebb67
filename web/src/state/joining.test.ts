import { expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import { ApiError } from '../api/request'
import { followJoin } from './joining'
import { Session } from './session'
import { Store } from './store'

const problem = { code: 'bad-input', title: 'This is no link', detail: '' }

/** Begins a join whose request the node has not answered yet. */
function begin(store: Store) {
  let answer: (started: Promise<{ join: string }>) => void = () => undefined
  const session = new Session(store)
  const api = { join: () => new Promise((resolve) => { answer = resolve }), joinState: () => Promise.resolve(null) }
  vi.spyOn(session, 'api', 'get').mockReturnValue(api as unknown as Api)
  const ended = followJoin(session, { link: 'a link' })
  return (started: Promise<{ join: string }>) => {
    answer(started)
    return ended
  }
}

it('shows a refused link in place of the progress', async () => {
  const store = new Store()
  await begin(store)(Promise.reject(new ApiError(problem)))
  expect([store.get().join?.problem?.title, store.get().toasts]).toEqual([problem.title, []])
})

it('tells of a refused link in a toast if the user has gone on', async () => {
  const store = new Store()
  const answer = begin(store)
  store.dispatch({ type: 'join', join: null })
  await answer(Promise.reject(new ApiError(problem)))
  expect([store.get().join, store.get().toasts.map(({ title }) => title)]).toEqual([null, [problem.title]])
})

it('keeps the progress of a later join when an earlier one is answered', async () => {
  const store = new Store()
  const answer = begin(store)
  store.dispatch({ type: 'join', join: null })
  begin(store)
  await answer(Promise.resolve({ join: 'earlier' }))
  expect(store.get().join).toEqual({ join: '', state: 'connecting', tried: [] })
})
