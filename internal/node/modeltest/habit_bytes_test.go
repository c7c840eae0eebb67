package modeltest

import (
	"net"
	"slices"
	"sync/atomic"
	"time"
)

// What things may cost on the way to one relay, with padding, base64 and JSON.
const (
	minNoteBytes = 500      // less is a ping or a query
	visitBytes   = 16 << 10 // the handshake, queries, receipts and votes
	textBytes    = 600      // besides twice its size
	renewalBytes = 8 << 10  // a device's weekly commit
	changeBytes  = 96 << 10 // a commit, a welcome and new boxes
	// backlogCopies allows for two weekly repetitions at both ends of a week, or for one and an answer.
	backlogCopies = 2
	// smallBacklogBytes is the cost of a backlog of 32 KiB, which also goes along with a day's first text.
	smallBacklogBytes = 64 << 10
)

// traffic counts a device's bytes, without TLS and TCP.
type traffic struct{ up, down atomic.Int64 }

type countedConn struct {
	net.Conn
	traffic *traffic
}

func (c countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.traffic.down.Add(int64(n))
	return n, err
}

func (c countedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.traffic.up.Add(int64(n))
	return n, err
}

// upload is what all devices had sent to relays by the end of a visit.
type upload struct {
	at    time.Time
	total int
}

func (w *habitWorld) uploaded() (total int) {
	for _, r := range w.residents {
		total += int(r.traffic.up.Load())
	}
	return total
}

// judgeBytes checks what the chat as a whole has posted in the last week.
func (w *habitWorld) judgeBytes(r *resident) {
	w.uploads = append(w.uploads, upload{time.Now(), w.uploaded()})
	w.uploads = slices.DeleteFunc(w.uploads, func(u upload) bool { return time.Since(u.at) > week+time.Hour })
	first := w.uploads[0]
	posted := w.uploaded() - first.total
	news := len(w.uploads)*visitBytes + w.bytesSince(first.at)
	backlog := w.bytesSince(w.backlogStart(first.at))
	w.tracef("    the week has %d KB posted, %d KB new and a backlog of %d KB", posted>>10, news>>10, backlog>>10)
	copies := backlogCopies
	if backlog <= smallBacklogBytes {
		copies = max(copies, w.daysWithTexts(first.at))
	}
	if posted > news+copies*backlog {
		w.flag(ruleBytes, r, "ends a week with %d KB posted, for %d KB of news and a backlog of %d KB", posted>>10, news>>10, backlog>>10)
	}
}

// daysWithTexts counts the days after some time on which somebody has written.
func (w *habitWorld) daysWithTexts(from time.Time) int {
	days := map[time.Duration]bool{}
	for _, m := range w.texts {
		if m.writtenAt.After(from) {
			days[m.writtenAt.Sub(w.began)/day] = true
		}
	}
	return len(days)
}

// backlogStart returns the time up to which all who were still served at some moment had everything.
func (w *habitWorld) backlogStart(moment time.Time) time.Time {
	start := moment
	for _, r := range w.residents {
		var current time.Time
		for i, v := range r.visits {
			if i == 0 || v.isCurrent && v.at.Before(moment) {
				current = v.at
			}
		}
		isServed := len(r.visits) > 0 && moment.Sub(r.visits[len(r.visits)-1].at) <= halfYear+noteLife
		isOut := slices.ContainsFunc(w.changes, func(c *change) bool {
			isRemoval := c.of == r && !c.isJoin
			return isRemoval && !c.settledAt.IsZero() && c.settledAt.Before(moment)
		})
		if isServed && !isOut && current.Before(start) {
			start = current
		}
	}
	return start
}

// bytesSince returns the cost of one copy of all that has happened after some time, or is still undecided.
func (w *habitWorld) bytesSince(from time.Time) (total int) {
	for _, m := range w.texts {
		if m.writtenAt.After(from) {
			total += textBytes + 2*m.size
		}
	}
	for _, c := range w.changes {
		if c.settledAt.IsZero() || c.settledAt.After(from) {
			total += changeBytes
		}
	}
	for _, r := range w.residents {
		due := from
		for _, v := range r.visits {
			if v.at.After(due) {
				total += renewalBytes
				due = v.at.Add(week)
			}
		}
	}
	return total
}
