// Package sqlite3 is the part of SQLite's API that the store uses.
//
// In the installed program, it only has aliases for ncruces/go-sqlite3. That library is SQLite translated to Go, and
// compiling it to WebAssembly gives functions on which a browser's optimizer spends 300 MB and ten seconds at each
// start. So in a browser, this package calls SQLite's own WebAssembly build, which calls back a VFS in Go:
//
//	conn_js.go, stmt_js.go ─▶ imports_js.go ─▶ sqlite3.wasm ─▶ vfs_js.go ─▶ the store's layers ─▶ files_js.go
//
// web/src/webapp/node/sqlite.ts links the two modules. They have separate memories, so all data is copied.
package sqlite3
