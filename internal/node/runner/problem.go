package runner

import (
	"errors"

	"github.com/demes-chat/demes"
)

// StorageError converts a failure of the store to a user-facing error.
func StorageError(err error) *demes.Error {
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

// IsCorruption reports whether err means that stored data is permanently corrupt.
func IsCorruption(err error) bool {
	return errors.Is(err, &demes.Error{Code: demes.CodeProfileDamaged})
}

// queuedError returns a copy of a storage error that also tells the user that their change is queued and will be
// saved later.
func queuedError(why *demes.Error) *demes.Error {
	return &demes.Error{
		Code: why.Code, Title: why.Title, Cause: why,
		Detail: why.Detail + " Your change is queued and will be saved then. If DeMes quits first, check before you repeat it.",
	}
}

// brokenError converts the reason why a chat has stopped to a user-facing error.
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
