/** Prepares the VM context in which a test file runs. */
import { runInThisContext } from 'node:vm'
import { MessageChannel } from 'node:worker_threads'

const used = Symbol.for('demes.contextUsed')
if (used in globalThis) throw new Error('Test files share a VM context. Vitest isolates them only with --maxWorkers=2 or more.')

// The context has only the globals of happy-dom, which lacks MessageChannel and cannot clone a CryptoKey.
Object.assign(globalThis, { [used]: true, MessageChannel, structuredClone: runInThisContext('structuredClone') })
