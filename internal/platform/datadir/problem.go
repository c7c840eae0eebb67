package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/demes-chat/demes"
)

// UpdateAdvice is what a user can do about a profile that a newer version has saved.
const UpdateAdvice = "Update DeMes, or choose another folder with --data FOLDER. Nothing was changed."

// Problem turns what went wrong with a file into an error for a user. An error that
// is one already keeps its code and its words, and nil stays nil.
func Problem(doing string, err error) error {
	if err == nil {
		return nil
	}
	cause := fmt.Errorf("%s: %w", doing, err)
	if known := (*demes.Error)(nil); errors.As(err, &known) {
		return known.WithCause(cause)
	}
	if IsFull(err) {
		return Full(cause)
	}
	return &demes.Error{
		Code: demes.CodeStorage, Title: "The profile cannot be read or written",
		Detail: "Check that the data folder belongs to you and that the disk works.", Cause: cause,
	}
}

// Full is the error of a disk that has no space left.
func Full(cause error) error {
	return &demes.Error{
		Code: demes.CodeStorageFull, Title: "The disk is full",
		Detail: "Your saved messages are safe. Free some space and try again.", Cause: cause,
	}
}

// MetFull reports whether a full disk is among the causes of an error.
func MetFull(err error) bool {
	return IsFull(err) || errors.Is(err, &demes.Error{Code: demes.CodeStorageFull})
}

// NameFull converts an error that a full disk has caused into the error of Full, unless it already reports that.
// Other errors are returned unchanged.
func NameFull(err error) error {
	if said, is := errors.AsType[*demes.Error](err); MetFull(err) && (!is || said.Code == demes.CodeStorage) {
		return Full(err)
	}
	return err
}

// Unusable says which file of a folder cannot be used, and why, where the system
// says so.
func Unusable(dir string, err error) error {
	var known *demes.Error
	var system syscall.Errno
	if !errors.As(err, &known) || known.Code != demes.CodeStorage || !errors.As(err, &system) {
		return err
	}
	where := dir
	if at := (*fs.PathError)(nil); errors.As(err, &at) {
		where = at.Path
	}
	return demes.ProblemOf(known.Code, demes.Wordsf("%s cannot be used: %s", where, demes.Words(system.Error())),
		demes.Wordsf("Check that the data folder %s and everything in it belong to you, or choose another folder with --data FOLDER.", dir)).WithCause(err)
}

// Damaged is the error of a profile whose files are not what they were. The
// files stay as they are: they may be all that is left.
func Damaged(what demes.Words, cause error) *demes.Error {
	return demes.ProblemOf(demes.CodeProfileDamaged, "The profile is damaged: "+what,
		"Nothing was deleted. Restore the whole data folder from a backup. Or start with a new one (--data FOLDER) and join your chats again.").WithCause(cause)
}
