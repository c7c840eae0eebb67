package store

// The usual changes of a busy chat cannot be refused: they replace a row, delete one, or add one
// behind all others (ends.go). The redo log gets such a change at once, but SQLite only before it
// runs any other statement. By then many of these rows were replaced or deleted again, and the rest
// costs a fraction, because it is written in one go. The size of the redo log bounds what waits.

// late holds the statements that SQLite has not run yet.
type late struct {
	queue []lateStatement
	byRow map[lateRow]int // places in queue
}

// lateStatement is one of them. The zero value is one that was cancelled.
type lateStatement struct {
	sql  string
	args []any
}

// lateRow names a row like rowKey, but can be compared.
type lateRow struct {
	table  table
	chat   int64
	name   string
	number uint64
}

// cancel drops the statement that waits for a row, and reports whether there was one.
func (l *late) cancel(r lateRow) bool {
	at, waits := l.byRow[r]
	if waits {
		l.queue[at] = lateStatement{}
		delete(l.byRow, r)
	}
	return waits
}

// reset drops all statements.
func (l *late) reset() {
	clear(l.queue)
	clear(l.byRow)
	l.queue = l.queue[:0]
}

// execLate is exec for a statement that cannot be refused. Nobody may change its arguments afterwards.
func (c *conn) execLate(sql string, args ...any) {
	c.note(sql, args...)
	c.late.queue = append(c.late.queue, lateStatement{sql, args})
}

// setLate is execLate for a statement that replaces or deletes a row, whatever was done to it before.
func (c *conn) setLate(r lateRow, sql string, args ...any) {
	c.late.cancel(r)
	c.late.byRow[r] = len(c.late.queue)
	c.execLate(sql, args...)
}

// runLate runs the statements that wait. After an error, those that have not run still wait.
func (c *conn) runLate() error {
	if len(c.late.queue) == 0 {
		return nil
	}
	clear(c.late.byRow) // what has run cannot be cancelled
	for i, s := range c.late.queue {
		if s.sql == "" {
			continue
		}
		if err := c.runAhead(s.sql, s.args...); err != nil {
			return err
		}
		c.late.queue[i] = lateStatement{}
	}
	c.late.reset()
	return nil
}
