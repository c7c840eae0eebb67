/** Resolves with the result of a request to IndexedDB. */
export const resultOf = <T>(request: IDBRequest<T>) => new Promise<T>((resolve, reject) => {
  request.addEventListener('success', () => resolve(request.result))
  request.addEventListener('error', () => reject(request.error ?? new Error('the browser has refused its storage')))
})
