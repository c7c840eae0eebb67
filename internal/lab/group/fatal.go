package group

import "fmt"

// Panicker is the part of a Reporter that ends a program's scene with a panic, which CatchFatal turns into an error.
type Panicker struct{}

// fatal carries an error up to CatchFatal.
type fatal struct{ error }

// Helper implements Reporter.
func (Panicker) Helper() {}

// Fatalf implements Reporter.
func (Panicker) Fatalf(format string, args ...any) { panic(fatal{fmt.Errorf(format, args...)}) }

// CatchFatal stores the error of a Panicker in err. Defer it directly. Any other panic goes on.
func CatchFatal(err *error) {
	switch fault := recover().(type) {
	case nil:
	case fatal:
		*err = fault
	default:
		panic(fault)
	}
}
