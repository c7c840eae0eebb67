import { me, together, wordsOf } from './together.js'

const words = wordsOf({
  begin: 'Who drops the first disc begins',
  join: 'Somebody else can play against {name}',
  yours: 'Your turn',
  theirs: '{name} is next',
  won: 'You have won!',
  wins: '{name} has won',
  draw: 'The board is full: nobody has won',
  again: 'New game',
  board: 'Board',
  column: 'Column {n}',
  red: 'red',
  yellow: 'yellow',
  free: 'empty',
})
const fill = (text, values) => text.replace(/\{(\w+)\}/gu, (_, name) => values[name])

const COLUMNS = 7
const ROWS = 6
const COLOURS = ['red', 'yellow']
const SIGNS = ['🔴', '🟡']

const begin = (round = 0) => ({ round, moves: [], players: [], won: null })
/** The discs of each column, from the bottom: 0 for red, 1 for yellow. */
function columnsOf({ moves }) {
  const columns = Array.from({ length: COLUMNS }, () => [])
  for (const [at, column] of moves.entries()) columns[column].push(at % 2)
  return columns
}

/** Returns four or more discs in a row through the top of a column; null if there are none. */
function rowThrough(columns, column) {
  const row = columns[column].length - 1
  const is = (x, y) => columns[x]?.[y] === columns[column][row]
  for (const [dx, dy] of [[1, 0], [0, 1], [1, 1], [1, -1]]) {
    const line = [[column, row]]
    for (const way of [1, -1]) {
      for (let n = way; is(column + n * dx, row + n * dy); n += way) line.push([column + n * dx, row + n * dy])
    }
    if (line.length >= 4) return line
  }
  return null
}

const isOver = (game) => game.won !== null || game.moves.length === COLUMNS * ROWS

/** What comes too late, or from somebody who is not next, changes nothing. `at` says which move it was meant to be. */
function apply(game, { by, name, drop, at, round }) {
  if (round !== game.round) return
  if (drop === undefined) {
    if (isOver(game)) Object.assign(game, begin(round + 1))
    return
  }
  const turn = game.moves.length % 2
  if (isOver(game) || at !== game.moves.length || !(columnsOf(game)[drop]?.length < ROWS)) return
  if (game.players[turn] === undefined && game.players[1 - turn]?.by !== by) game.players[turn] = { by, name }
  if (game.players[turn]?.by !== by) return
  game.moves.push(drop)
  game.won = rowThrough(columnsOf(game), drop)
}

/** The player who moves next, or who has won. */
const seatOf = (game) => (game.won === null ? game.moves.length : game.moves.length - 1) % 2

function statusOf(game) {
  const player = game.players[seatOf(game)]
  if (isOver(game) && game.won === null) return words.draw
  if (player === undefined) return game.players[0] === undefined ? words.begin : fill(words.join, game.players[0])
  if (player.by === me) return game.won === null ? words.yours : words.won
  return fill(game.won === null ? words.theirs : words.wins, player)
}

function summary(game) {
  if (isOver(game) && game.won === null) return '🔴🟡'
  const next = game.players[seatOf(game)]
  if (next === undefined) return `👤 ${game.players.length}/2` // a seat is free; no words, because readers differ in language
  return `${game.won === null ? '' : '🏆 '}${SIGNS[seatOf(game)]} ${next.name}`
}

const news = ({ won, players, moves }) => (won === null ? undefined : `🏆 ${players[(moves.length - 1) % 2].name}`)

/** Who is next gets a notification, unless that is anybody who wants to play. */
function calls(game) {
  const next = isOver(game) ? undefined : game.players[game.moves.length % 2]
  return next === undefined || next.by === me ? undefined : { [next.by]: `${SIGNS[game.moves.length % 2]} ${words.yours}` }
}

const board = document.getElementById('board')
board.setAttribute('aria-label', words.board)
const buttons = Array.from({ length: COLUMNS }, (_, column) => {
  const button = document.createElement('button')
  button.append(...Array.from({ length: ROWS }, () => document.createElement('span')))
  button.onclick = () => act({ drop: column, at: shown.moves.length, round: shown.round })
  return button
})
board.append(...buttons)
board.onkeydown = ({ key }) => {
  const step = { ArrowLeft: -1, ArrowRight: 1 }[key]
  if (step !== undefined) buttons[(buttons.indexOf(document.activeElement) + step + COLUMNS) % COLUMNS].focus()
}
const again = document.getElementById('again')
again.textContent = words.again
again.onclick = () => {
  act({ round: shown.round })
  buttons[3].focus()
}

let shown = begin()
function draw(game) {
  const last = game.moves.length > shown.moves.length ? game.moves.at(-1) : undefined
  shown = game
  for (const [column, discs] of columnsOf(game).entries()) {
    const said = discs.length === 0 ? words.free : discs.map((colour) => words[COLOURS[colour]]).join(', ')
    buttons[column].setAttribute('aria-label', `${fill(words.column, { n: column + 1 })}: ${said}`)
    buttons[column].setAttribute('aria-disabled', String(isOver(game) || discs.length === ROWS))
    for (const [at, cell] of [...buttons[column].children].entries()) {
      const row = ROWS - 1 - at
      const won = game.won?.some(([x, y]) => x === column && y === row)
      cell.className = ['disc', COLOURS[discs[row]], won && 'won', column === last && row === discs.length - 1 && 'last'].filter(Boolean).join(' ')
    }
  }
  document.getElementById('status').textContent = statusOf(game)
  document.getElementById('players').replaceChildren(...game.players.map(({ name }, seat) => {
    const player = document.createElement('span')
    const sign = document.createElement('span')
    sign.className = `disc sign ${COLOURS[seat]}`
    const who = document.createElement('bdi')
    who.textContent = name
    player.append(sign, who)
    return player
  }))
  again.hidden = !isOver(game)
}

const act = together({ begin, apply, summary, news, calls, draw })
