package demes

import "time"

// BlockedView is a person whom the user has blocked.
type BlockedView struct {
	Account string    `json:"account"`
	Name    string    `json:"name"` // when they were blocked; empty if it was not known
	Since   time.Time `json:"since"`
}
