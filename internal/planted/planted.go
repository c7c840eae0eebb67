// Package planted names bugs that tests put into a chat on purpose.
//
// A check that has never failed proves nothing. So the simulator runs once with each of
// these bugs, and the check of the promise that it breaks has to find it
// (spec/promises.md#promises).
//
// The caller passes Bugs to session.Config. Bugs can be switched on only in a build with
// the tag "planted". In any other build Bugs is empty and Has is constantly false, so the
// compiler drops the code that it guards.
package planted

// Bug is one planted bug.
type Bug uint

// Each comment begins with the promise that the bug breaks.
const (
	Twice       Bug = iota // S3: an event that is settled already is proposed and applied again
	Unshown                // S5: an event's dependencies are ignored
	Forget                 // S6: a restart loses the pending events and the outbox
	Rewind                 // S8: a restart continues from an old state
	Diverge                // S9: the state depends on which device computes it
	Swap                   // S1: some devices apply committed entries in another order
	Keep                   // C2: a message key that was used to decrypt is not deleted from the disk
	Credulous              // B2: the author of a message is not compared with who encrypted it
	Unasked                // S11: a restarted device signs before a member has confirmed that it is no old copy
	Reuse                  // S11: a message key that was used to encrypt is not deleted from the disk
	Rash                   // S2: a device promises what its disk has not synced
	Mixed                  // L7: the host decides while it has old and new measurements side by side
	Impatient              // U1: the host switches on rules that a device in use does not know
	Lenient                // C4: contents are revealed to a device that is being removed
	Ajar                   // C4: a removal cancels no invite
	Fickle                 // C4: a removal is forgotten when its commit is void, or at a restart
	Careless               // S12: a message that had settled goes with its author
	Deaf                   // C4: the note of a removal is ignored
	Belated                // C5: the timer that an author saw counts for nothing
	Idle                   // C5: a device that is out of a chat deletes nothing any more
	Trusting               // C4: an admission counts although it has missed a removal
	Locked                 // L8: nobody restarts keys that everybody has lost
	Homebound              // L8: a device never enters again
	Sleepless              // L9: a device that sleeps hosts and votes like any other
	Usurped                // B6: any member changes the board
	Outspoken              // B6: what a member posts is shown although only admins may
	Overwritten            // S12: a message goes when its author uses its number again
	Unlisted               // P1: what others have written is not listed until it settles
	Hopeful                // P2: a host takes what it has sent for received
	Doubtful               // P2: a restart forgets which messages another device has
	Stiff                  // P3: title, description and pins wait for the order
	Blaming                // P4: the chat also waits for voters who are there
	Hoarding               // P5: a keeper does not hand on what it holds
	Unread                 // S11: a device does not compare its own letters with its memory
	Unmarked               // S11: a device does not tell the mailbox of events that went over links
	Unrenewed              // C4: a removed device knows the secret of the mailbox
	Hasty                  // S1: a leader by mail takes a vote for an acknowledgement
	Revisionist            // S13: a device takes back a removal or a change of role unasked
	Misplaced              // B2: a reader takes slots and terms on the sender's word
	Inclusive              // C4: a restricted payload is encrypted for the removed device too

	Count // how many there are
)

// The bugs of a call, which has a simulator of its own.
const (
	Loyal        = Count + iota // V1: a silent forwarder is given up no sooner than anybody else
	Unpaced                     // V2: pictures are sent as they come
	StaleCallKey                // V3: a call keeps its first key
	SameCallKey                 // V4: each joining of a device has the same key
)

// The bugs that only whole nodes show. Package modeltest tries them.
const (
	Backdated  = SameCallKey + 1 + iota // T1: a guest gives receipts for messages from before the join
	Sweeping                            // T1: one person's early receipt counts for everybody
	Presuming                           // T1: an early receipt says read for all that has arrived
	Stateless                           // T3: a device shows the state of a message although its log has a gap after it
	Chatty                              // C3: every guest gets the history
	Unheeding                           // C4: what a removed member writes counts until the removal settles
	Untold                              // M1: nobody tells a straggler of the newest box, or of its removal
	Premature                           // M2: a device deletes the keys of ended epochs that a member has not passed
	Discreet                            // M3: letters carry no revocations
	Curt                                // M4: a request is served for a month only
	Echoing                             // M5: the inventory ignores what other members have posted
	Eager                               // M5: each member who reads a mailed join request commits at once
	Disjointed                          // M1: a reader joins only those parts of an order that one member has posted
	Drowsy                              // M2: a host that wakes discards the orders of those who have replaced it
)

// The bugs of the council by mail. The search in package council tries them.
const (
	Doubting   = Drowsy + 1 + iota // L8: a voter follows only a leader for which it has voted
	Choosy                         // L8: a voter hears only those whom it knows as voters
	Modest                         // L8: a voter whose log is ahead of the candidate's does not campaign
	Stubborn                       // L8: a candidate does not campaign again after a split vote
	Uninformed                     // L8: a voter ignores the terms and steps that only others have read
	Clinging                       // L8: a leader keeps a term in which a liar has settled entries
	Torn                           // L8: a voter does not campaign when two claim to lead its term
	Unbending                      // L8: a voter keeps a commit of a liar that its leader's log contradicts
	Gullible                       // B7: an entry settles on its sender's word
	Unsigned                       // B1: a leader settles what a voter has acknowledged and not signed
	Meek                           // B7: a voter signs a takeover
	Proud                          // B1: a device keeps its order although another outranks it
	Hospitable                     // L8: visitors and browsers get votes like anybody else
	Swayed                         // B8: a device follows a continuation by mail while most voters come
	Nostalgic                      // B8: a council that has been replaced outranks its successors
	Docile                         // S13: a keeper follows one person, whatever that undoes
)

// The bugs of a server's pushes. Each comment begins with the rule of the families that finds it.
const (
	Tacit   = Docile + 1 + iota // finish: a guest is not woken for its answer
	Nagging                     // push: a member is reminded of a guest whom it has answered
)

// Forgetful breaks T4: a move does not wait for files. Package modeltest tries it.
const Forgetful = Nagging + 1
