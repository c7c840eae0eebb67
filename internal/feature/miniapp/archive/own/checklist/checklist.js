import { together, wordsOf } from './together.js'

const words = wordsOf({
  add: 'Add',
  what: 'What is to be done or bought?',
  remove: 'Remove {what}',
  empty: 'Nothing on the list yet',
  done: '{done} of {all} done',
})
const fill = (text, values) => text.replace(/\{(\w+)\}/gu, (_, name) => values[name])
const number = new Intl.NumberFormat(navigator.language)

const list = document.getElementById('items')
const status = document.getElementById('status')
const field = document.getElementById('text')
field.setAttribute('aria-label', words.what)
field.placeholder = words.what
document.querySelector('#add button').textContent = words.add

/** An item has the id of the deed that added it. The last tick counts. */
function apply(items, { id, add, tick, remove, done, name }) {
  if (typeof add === 'string' && add.trim() !== '') items.push({ id, text: add.trim().slice(0, 200), done: false, by: '' })
  const item = items.find((each) => each.id === tick)
  if (item !== undefined && item.done !== (done === true)) Object.assign(item, { done: done === true, by: name })
  const gone = items.findIndex((each) => each.id === remove)
  if (gone >= 0) items.splice(gone, 1)
}

const doneOf = (items) => items.filter(({ done }) => done).length

const rows = new Map()

/** If somebody else was faster by less than this, a tap means the same as theirs, and does not undo it. */
const SAME_MOMENT_MS = 700

function rowOf({ id, text }) {
  const row = Object.assign(document.createElement('li'), { changedAt: 0 })
  const [label, box, what, who, remove] = ['label', 'input', 'bdi', 'small', 'button'].map((tag) => document.createElement(tag))
  box.type = 'checkbox'
  box.onchange = () => {
    if (Date.now() - row.changedAt > SAME_MOMENT_MS) act({ tick: id, done: box.checked })
    else box.checked = !box.checked
  }
  what.textContent = text
  remove.textContent = '×'
  remove.setAttribute('aria-label', fill(words.remove, { what: text }))
  remove.onclick = () => {
    const next = row.nextElementSibling ?? row.previousElementSibling
    act({ remove: id })
    ;(next?.querySelector('input') ?? field).focus() // what had the focus is gone
  }
  label.append(box, what, who)
  row.append(label, remove)
  return row
}

/** Rows stay the same elements, so that the focus stays where it is. */
function draw(items) {
  for (const [id, row] of rows) {
    if (items.some((item) => item.id === id)) continue
    row.remove()
    rows.delete(id)
  }
  for (const [at, item] of items.entries()) {
    const row = rows.get(item.id) ?? rowOf(item)
    rows.set(item.id, row)
    if (list.children[at] !== row) list.insertBefore(row, list.children[at] ?? null)
    row.className = item.done ? 'done' : ''
    const box = row.querySelector('input')
    if (box.checked !== item.done) Object.assign(row, { changedAt: Date.now() }) // by somebody else: an own tap has changed the box already
    box.checked = item.done
    row.querySelector('small').textContent = item.done ? item.by : ''
  }
  status.textContent = items.length === 0 ? words.empty : fill(words.done, { done: number.format(doneOf(items)), all: number.format(items.length) })
}

/** The node's limit for a summary, in characters. */
const MAX_SUMMARY = 60

/** Returns the line that the chat shows: the progress, and as many open items as fit. */
function summary(items) {
  const open = items.filter((item) => !item.done).map((item) => item.text).join(', ')
  const letters = [...`✓ ${doneOf(items)}/${items.length}${open === '' ? '' : ` · ${open}`}`]
  return letters.length > MAX_SUMMARY ? `${letters.slice(0, MAX_SUMMARY - 1).join('')}…` : letters.join('')
}

const act = together({ begin: () => [], apply, draw, summary })

document.getElementById('add').onsubmit = (event) => {
  event.preventDefault()
  act({ add: field.value })
  field.value = ''
}
field.focus()
