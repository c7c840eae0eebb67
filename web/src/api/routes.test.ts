import { expect, expectTypeOf, it } from 'vitest'
import type { Send } from './request'
import { urlOf } from './routes'
import type { Post } from './transfer'
import type { Chat, ChatFile } from './types'

const path = { chat: 'c' }

it('keeps a path parameter in one segment', () => {
  expect(urlOf('get', '/chats/{chat}/files/{file}', { path: { chat: 'a/b:c', file: '{chat}?' } }))
    .toBe('/chats/a%2Fb%3Ac/files/%7Bchat%7D%3F')
})

it('repeats the name of an array, and leaves out only undefined values', () => {
  expect(urlOf('post', '/chats/{chat}/imports', { path, query: { name: '', from: undefined, share: false, member: ['a=A B', 'c=D,E'] } }))
    .toBe('/chats/c/imports?name=&share=false&member=a%3DA+B&member=c%3DD%2CE')
})

/** The compiler runs this test, in `npm run check`. Nothing calls it. */
export function checkTypes(send: Send, post: Post, bytes: Blob, onProgress: () => void): void {
  expectTypeOf(send('get', '/chats/{chat}', { path })).resolves.toEqualTypeOf<Chat>()
  expectTypeOf(send('delete', '/chats/{chat}', { path })).resolves.toBeVoid()
  expectTypeOf(post('/uploads', { query: { name: 'a' }, body: bytes, onProgress })).resolves.toEqualTypeOf<ChatFile>()

  // @ts-expect-error: unknown route
  void send('get', '/chatz')
  // @ts-expect-error: wrong method
  void send('delete', '/node')
  // @ts-expect-error: missing path parameters
  void send('get', '/chats/{chat}')
  // @ts-expect-error: wrong path parameter
  void send('get', '/chats/{chat}', { path: { id: 'c' } })
  // @ts-expect-error: unknown query parameter
  void send('get', '/search', { query: { q: 'a', limt: 1 } })
  // @ts-expect-error: query parameter of the wrong type
  void send('get', '/search', { query: { limit: '1' } })
  // @ts-expect-error: the route has no query
  void send('get', '/node', { query: { q: 'a' } })
  // @ts-expect-error: unknown header
  void send('post', '/chats/{chat}/messages', { path, header: { Idempotency: 'k' }, body: { text: 'a' } })
  // @ts-expect-error: missing body
  void send('patch', '/node')
  // @ts-expect-error: field of the wrong type
  void send('patch', '/node', { body: { name: 1 } })
  // @ts-expect-error: unknown field
  void send('patch', '/node', { body: { name: 'a', colour: 'red' } })
  // @ts-expect-error: the route has no body
  void send('post', '/shutdown', { body: { now: true } })
  // @ts-expect-error: the route takes bytes
  void send('put', '/picture', { body: 'a' })
  // @ts-expect-error: missing header of an upload
  void post('/backup/restore', { body: bytes, onProgress })
  // @ts-expect-error: wrong path parameter of a download
  urlOf('get', '/pictures/{picture}', { path })
}
