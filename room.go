package demes

import "time"

// DropFiles chooses files to drop from this device, whose messages stay. It needs Files, Before or both.
type DropFiles struct {
	Chat       string    `json:"chat,omitempty" doc:"Only the files of this chat."`
	Files      []string  `json:"files,omitempty" doc:"Only the files with these ids."`
	Before     time.Time `json:"before,omitzero" required:"false" doc:"Only the files that were last sent before this time."`
	LastCopies bool      `json:"last_copies,omitempty" doc:"Also drop those of which no other device confirms a copy. They may be lost for good."`
	DryRun     bool      `json:"dry_run,omitempty" doc:"Drop nothing, and ask no other device."`
}

// FileFate says whether a file can be dropped.
type FileFate string

// The fates of a file.
const (
	FateElsewhere FileFate = "elsewhere" // another member's device has it, and it can be fetched again now
	FateLastCopy  FileFate = "last_copy" // perhaps no other member's device has it
	FateOwed      FileFate = "owed"      // a reader still waits for this copy
)

// DroppedFiles is the result of DropFiles.
type DroppedFiles struct {
	Files []DroppedFile `json:"files" doc:"The chosen files that were on this device, the largest first."`
	Freed int64         `json:"freed" doc:"In bytes."`
}

// DroppedFile is one file of DroppedFiles.
type DroppedFile struct {
	Chat    string   `json:"chat"`
	ID      string   `json:"id"`
	Name    string   `json:"name"`
	Size    int64    `json:"size" doc:"What it takes here, with its reduced copy."`
	Fate    FileFate `json:"fate" enum:"elsewhere,last_copy,owed" doc:"elsewhere: another member's device has it, and it can be fetched again now. last_copy: perhaps none has; a server's copy alone does not last. owed: a reader waits for this copy, so it stays."`
	Dropped bool     `json:"dropped"`
}
