package sqlite3

// Stmt is a prepared statement. Its methods are those of ncruces/go-sqlite3.
type Stmt struct {
	conn   *Conn
	handle pointer
	err    error
}

// Prepare compiles the first statement of sql, and returns the rest.
func (c *Conn) Prepare(sql string) (_ *Stmt, tail string, _ error) { return c.PrepareFlags(sql, 0) }

// PrepareFlags is Prepare with flags.
func (c *Conn) PrepareFlags(sql string, flags int32) (_ *Stmt, tail string, _ error) {
	text, rest := newText(sql), allocate(pointerSize)
	defer cFree(text)
	defer cFree(rest)
	code := pinned(func() int32 { return cPrepareV3(c.handle, text, int32(len(sql)), flags, c.out, rest) })
	if code != ok {
		return nil, "", c.errorOf(code)
	}
	return &Stmt{conn: c, handle: readInt32(c.out)}, sql[readInt32(rest)-text:], nil
}

// Step reports whether there is a further row. If not, Err tells whether that is a failure.
func (s *Stmt) Step() bool {
	code := pinned(func() int32 { return cStep(s.handle) })
	s.err = nil
	if code != hasRow && code != stepped {
		s.err = s.conn.errorOf(code)
	}
	return code == hasRow
}

// Err returns the error of the last Step.
func (s *Stmt) Err() error { return s.err }

// Exec runs the statement to its end, and resets it.
func (s *Stmt) Exec() error {
	for s.Step() {
	}
	return s.conn.afterWrite(s.Reset())
}

// Reset lets the statement run again. It returns the error of the last Step.
func (s *Stmt) Reset() error {
	s.err = nil
	return s.conn.errorOf(pinned(func() int32 { return cReset(s.handle) }))
}

// Close frees the statement. It returns the error of the last Step.
func (s *Stmt) Close() error {
	code := pinned(func() int32 { return cFinalize(s.handle) })
	s.handle = 0
	return s.conn.errorOf(code)
}

// BindInt64 sets a parameter. The first is 1.
func (s *Stmt) BindInt64(param int, value int64) error {
	return s.conn.errorOf(Code(cBindInt64(s.handle, int32(param), value)))
}

// BindNull sets a parameter to NULL.
func (s *Stmt) BindNull(param int) error {
	return s.conn.errorOf(Code(cBindNull(s.handle, int32(param))))
}

// BindText sets a parameter to a text.
func (s *Stmt) BindText(param int, value string) error {
	p := newText(value)
	defer cFree(p)
	return s.conn.errorOf(Code(cBindText(s.handle, int32(param), p, int32(len(value)), transient)))
}

// BindBlob sets a parameter to a blob, or to NULL if value is nil.
func (s *Stmt) BindBlob(param int, value []byte) error {
	if value == nil {
		return s.BindNull(param)
	}
	p := newBytes(value)
	defer cFree(p)
	return s.conn.errorOf(Code(cBindBlob(s.handle, int32(param), p, int32(len(value)), transient)))
}

// ColumnType returns the type of a column in the current row. The first column is 0.
func (s *Stmt) ColumnType(column int) int32 { return cColumnType(s.handle, int32(column)) }

// ColumnInt64 returns a column as a number.
func (s *Stmt) ColumnInt64(column int) int64 { return cColumnInt64(s.handle, int32(column)) }

// ColumnInt returns a column as a number.
func (s *Stmt) ColumnInt(column int) int { return int(s.ColumnInt64(column)) }

// ColumnText returns a column as a text.
func (s *Stmt) ColumnText(column int) string { return string(s.ColumnRawBlob(column)) }

// ColumnRawBlob returns a column's bytes, or nil if it has none.
func (s *Stmt) ColumnRawBlob(column int) []byte { return s.ColumnBlob(column, nil) }

// ColumnBlob appends a column's bytes to a slice.
func (s *Stmt) ColumnBlob(column int, to []byte) []byte {
	p := cColumnBlob(s.handle, int32(column))
	return appendBytes(to, p, cColumnBytes(s.handle, int32(column)))
}
