package node

import (
	"errors"

	"github.com/demes-chat/demes"
)

// storageError is the error for the user when the store has failed.
func storageError(err error) *demes.Error {
	var coded *demes.Error
	if errors.As(err, &coded) {
		return coded
	}
	return &demes.Error{
		Code: demes.CodeStorage, Title: "The chat cannot be stored",
		Detail: "Check that the disk works and has free space. DeMes keeps trying.",
		Cause:  err,
	}
}

// isDamage reports whether an error says that something stored can never be read again.
func isDamage(err error) bool { return errors.Is(err, &demes.Error{Code: demes.CodeProfileDamaged}) }

// pending is the error for callers whose change waits to be stored: it was not refused.
func pending(why *demes.Error) *demes.Error {
	return &demes.Error{
		Code: why.Code, Title: why.Title, Cause: why,
		Detail: why.Detail + " Your change is queued and will be saved then. If DeMes quits first, check before you repeat it.",
	}
}

// brokenError is the error for callers of a chat that has stopped.
func brokenError(why error) *demes.Error {
	var coded *demes.Error
	if errors.As(why, &coded) {
		return coded
	}
	return &demes.Error{
		Code: demes.CodeInternal, Title: "This chat has stopped on this device",
		Detail: "Restart DeMes. Nothing that was stored is lost. If it happens again, report it with the log.", Cause: why,
	}
}
