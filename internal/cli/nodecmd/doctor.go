package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

const (
	// maxClockSkew is how wrong the clock may be.
	maxClockSkew = 2 * time.Minute
	// maxNetworkPolls is how often the node is asked while its search has no result: half a minute.
	maxNetworkPolls = 10
)

const (
	mailboxOrServer = "A mailbox carries texts and small files without a connection (demes chat mailbox on). Your own server also carries calls and large files: see docs/server.md."
	strictRouter    = "Your router is strict: it takes a new port for each destination, as in many mobile networks"
)

// check is one result of demes node doctor.
type check struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	Advice string `json:"advice"` // empty when there is nothing to improve

	Skipped bool `json:"skipped,omitempty"` // nothing was measured

	// onKeeper replaces the words on a keeper, which invites nobody and has to start by itself.
	onKeeper *checkWords
}

// checkWords are the detail and the advice of a check.
type checkWords struct{ detail, advice string }

// forKeeper returns the result as it holds for a keeper.
func (c check) forKeeper() check {
	if c.onKeeper != nil {
		c.Detail, c.Advice = c.onKeeper.detail, c.onKeeper.advice
	}
	return c
}

// mark returns the first column of a result. What was not measured is neither ok nor bad.
func (c check) mark() string {
	switch {
	case !c.OK:
		return "bad"
	case c.Skipped:
		return "-"
	}
	return "ok"
}

// systemChecks name the permissions of a system that keep members apart, and that no program can ask about.
var systemChecks = map[string][]check{
	"darwin": {{Name: "system", OK: true, Skipped: true, Detail: "Not checked: whether macOS lets DeMes use the local network, and run in the background",
		Advice: "If members nearby are not found (\"no route to host\"), allow DeMes under System Settings > Privacy & Security > Local Network. If it ends by itself, allow it under General > Login Items."}},
	"windows": {{Name: "system", OK: true, Skipped: true, Detail: "Not checked: whether the firewall of Windows lets others connect",
		Advice: "If nobody can, have an administrator allow demes.exe under Windows Security > Firewall & network protection > Allow an app through firewall."}},
}

// Doctor makes "demes node doctor".
func Doctor(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "doctor",
		Short: "Check your network, clock, disk and keys",
		Long: `Check your network, clock, disk and keys, and the relays of your chats' mailboxes,
and get advice. The exit code is 1 when something needs your attention, also for
45 minutes after a member or a guest was online and could not connect.

On a server (demes serve --web), it also checks name, port and certificate.`,
		Args: cmdline.Needs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			checks := append(checkNode(p, cmd), systemChecks[runtime.GOOS]...)
			dir, err := p.Folder()
			if err != nil {
				return err
			}
			node := p.RunningNode(cmd.Context())
			if _, err := os.Stat(dir); err == nil {
				checks = append(checks, checkDisk(dir))
				if node != nil || dir != p.Service { // only the running service says whether it is a keeper, which needs no passphrase
					checks = append(checks, checkKey(dir))
				}
			}
			if node != nil {
				checks = append(checks, checkBackups(cmd.Context(), node)...)
			}
			isStoppedKeeper := node == nil && client.IsKeeperFolder(dir)
			isRunningKeeper := node != nil && task.IsKeeper(cmd.Context(), node)
			if isRunningKeeper {
				_, shortages := keeperStorage(cmd.Context(), node)
				checks = slices.Concat(checks, shortages, checkPushServices(cmd.Context(), node))
			}
			if isStoppedKeeper || isRunningKeeper {
				for i, c := range checks {
					checks[i] = c.forKeeper()
				}
			}
			return printChecks(p, checks)
		},
	}
	p.AddJSONFlag(command)
	return command
}

func printChecks(p *task.Program, checks []check) error {
	well := true
	for _, c := range checks {
		well = well && c.OK
		if p.JSON {
			continue
		}
		p.Printf("%-4s  %-8s %s\n", c.mark(), c.Name, console.Plain(c.Detail))
		if c.Advice != "" {
			p.Printf("               %s\n", console.Plain(c.Advice))
		}
	}
	if p.JSON {
		p.PrintJSON(map[string][]check{"checks": checks})
	}
	if !well {
		return fmt.Errorf("something needs your attention: see above")
	}
	return nil
}

// checkNode checks what only a running node knows.
func checkNode(p *task.Program, cmd *cobra.Command) []check {
	node, err := p.NodeOrService(cmd)
	if err == nil {
		var network demes.NetworkView
		if network, err = settledNetwork(cmd.Context(), node); err == nil {
			return slices.Concat(checkNetwork(network), testRelays(cmd.Context(), node), testServer(cmd.Context(), node))
		}
	}
	c := check{Name: "node", Detail: err.Error()}
	if problem := (*demes.Error)(nil); errors.As(err, &problem) {
		c.Detail, c.Advice = problem.Title+", so the network and the clock are not checked", problem.Detail
	}
	return []check{c}
}

// settledNetwork gives a search that has just begun some time. Each call waits for it a little.
func settledNetwork(ctx context.Context, node *client.Client) (v demes.NetworkView, err error) {
	for range maxNetworkPolls {
		if v, err = client.Get[demes.NetworkView](ctx, node, "/network"); err != nil || v.Search != demes.SearchStarting {
			break
		}
	}
	return v, err
}

// checkNetwork returns all results about the node's network, and its clock.
func checkNetwork(v demes.NetworkView) []check {
	return slices.Concat([]check{checkReach(v)}, checkFailures(v), []check{checkRouter(v)}, checkNAT(v), []check{checkSearch(v), checkClock(v)})
}

// checkFailures returns the members and guests who have lately been online, and could not connect.
func checkFailures(v demes.NetworkView) (bad []check) {
	if v.Unreachable > 0 {
		who := "A member's device was"
		if v.Unreachable > 1 {
			who = fmt.Sprintf("%d devices of members were", v.Unreachable)
		}
		bad = append(bad, check{Name: "members", Detail: who + " online in the last 45 minutes, but your networks cannot connect",
			Advice: "Try another network, such as a home Wi-Fi. " + mailboxOrServer + " Members learn of either only over a connection. demes status names them."})
	}
	if v.UnreachableGuest {
		bad = append(bad, check{Name: "guests", Detail: "A guest and a member were online together, but their networks cannot connect",
			Advice: "Try another network, or have the chat's mailbox turned on (demes chat mailbox on) and use a new link."})
	}
	return bad
}

// checkNAT names the kind of the router, if it is known. Like checkRouter, it is never bad by itself.
func checkNAT(v demes.NetworkView) []check {
	c := check{Name: "nat", OK: true}
	switch {
	case v.NAT == demes.NATEasy:
		c.Detail = "Your router is of the easy kind: it keeps one port for all destinations, as in most homes"
	case v.NAT != demes.NATStrict:
		return nil
	case len(v.Open) > len(v.Unconfirmed):
		c.Detail = strictRouter + ". That does no harm, since this node has an open port"
	case v.IPv6:
		c.Detail = strictRouter + ". You can connect to homes, to members that anyone can reach, and to those who have IPv6 as you do, but to no other strict router without it"
		c.Advice = mailboxOrServer
	default:
		c.Detail = strictRouter + ". You can connect to homes and to members that anyone can reach, but not to another strict router. IPv6 would help, and this network has none"
		c.Advice = mailboxOrServer
	}
	return []check{c}
}

// checkReach says who can connect to the node.
func checkReach(v demes.NetworkView) check {
	advice := fmt.Sprintf("Turn on UPnP in your router, or forward port %d (UDP and TCP) to this computer and start DeMes with --public ADDRESS. %s", v.Port, mailboxOrServer)
	confirmed := slices.DeleteFunc(slices.Clone(v.Open), func(address string) bool { return slices.Contains(v.Unconfirmed, address) })
	switch {
	case v.Reach == demes.ReachAll && len(confirmed) > 0:
		return check{Name: "reach", OK: true, Detail: "A member has reached this node at " + strings.Join(confirmed, " and ")}
	case v.Reach == demes.ReachAll && v.Relays == 0:
		return check{Name: "reach", OK: true, Skipped: true, Detail: "Not checked: no member has confirmed that this node can be reached at " + strings.Join(v.Open, " and "),
			Advice: fmt.Sprintf("Port %d (UDP and TCP) has to be open in every firewall on the way.", v.Port)}
	case v.Reach == demes.ReachAll:
		return check{Name: "reach", OK: true, Detail: fmt.Sprintf("Anyone can connect to this node, through %d other members", v.Relays)}
	case v.Reach == demes.ReachNone:
		return check{Name: "reach", Detail: "This computer has no network", Advice: "Connect it by Wi-Fi or cable. What you write is sent then."}
	case v.Reach == demes.ReachSought:
		return check{Name: "reach", OK: true, Detail: "People in other networks can connect to this node, but it may take a minute and fails with some routers", Advice: advice}
	case v.Search == demes.SearchIdle || v.Search == demes.SearchOff && v.Router == demes.RouterIdle:
		const detail = "People in your local network can connect to this node. Other networks are not checked"
		return check{Name: "reach", OK: true, Detail: detail, Advice: "To check them, create an invite (demes invite) and run demes node doctor again.",
			onKeeper: &checkWords{detail, "Run demes node doctor again when a member in another network is online."}}
	}
	return check{Name: "reach", Detail: "Only people in your local network can connect to this node", Advice: advice}
}

// routerProblems says why a router opens no port, and what helps.
var routerProblems = map[demes.RouterProblem]check{
	demes.RouterSilent: {Detail: "No router answers the request for a port (PCP, NAT-PMP or UPnP)",
		Advice: "Turn on UPnP in your router. A VPN or this computer's firewall may also be in the way."},
	demes.RouterRefuses: {Detail: "Your router refuses to open a port for this node",
		Advice: "In its settings, allow this computer to open ports."},
	demes.RouterFull: {Detail: "Your router has no free port for this node",
		Advice: "Remove port forwardings that you do not need, or choose another port with --p2p-port. Some routers also say this when they have no public address."},
	demes.RouterOffline: {Detail: "Your router has no public address, so it opens no port",
		Advice: "It is offline, or stands behind another router, which may be your provider's."},
	demes.RouterPrivate: {Detail: "Your router stands behind another router, so its ports do not lead to the internet",
		Advice: "If the other one is yours, forward the port there too. Otherwise ask your provider for a public IPv4 address."},
}

// checkRouter is never bad by itself: checkReach says what follows from it.
func checkRouter(v demes.NetworkView) check {
	c := check{Name: "router", OK: true, Detail: "Your router does not open a port for this node (PCP, NAT-PMP or UPnP)"}
	problem, known := routerProblems[v.RouterProblem]
	switch {
	case known:
		c.Detail, c.Advice = problem.Detail, problem.Advice
	case v.Mapped:
		c.Detail = "Your router opens a port for this node"
	case v.Router == demes.RouterOff:
		c.Detail = "Asking your router for a port is turned off (see demes node network)"
	case v.Router == demes.RouterIdle:
		c.Skipped = true
		c.Detail = "Not checked: your router is asked for a port once you invite somebody, or a member is away"
		c.onKeeper = &checkWords{detail: "Not checked: your router is asked for a port once a member is away or in another network"}
	}
	if len(v.Open) > 0 { // the port is open in another way
		c.Advice = ""
	}
	if c.Advice != "" {
		c.Advice += " A mailbox needs no open port."
	}
	if v.Pinhole {
		const pinhole = ". For IPv6, its firewall lets others in"
		c.Detail += pinhole
		if c.onKeeper != nil {
			c.onKeeper.detail += pinhole
		}
	}
	return c
}

// checkSearch says whether members who have a new address can be found.
func checkSearch(v demes.NetworkView) check {
	const search = "The search for members in the BitTorrent network "
	switch v.Search {
	case demes.SearchOff:
		return check{Name: "search", OK: true, Detail: search + "is turned off (see demes node network)"}
	case demes.SearchIdle:
		return check{Name: "search", OK: true, Skipped: true, Detail: "Not checked: there is nobody to look for in the BitTorrent network, such as a guest or a member who is away"}
	case demes.SearchWorks:
		return check{Name: "search", OK: true, Detail: search + "works"}
	case demes.SearchStarting:
		return check{Name: "search", Detail: search + "has no result yet", Advice: "Run demes node doctor again in a minute."}
	}
	return check{Name: "search", Detail: search + "does not work",
		Advice: "Your network may block it, or UDP. " + mailboxOrServer}
}

func checkClock(v demes.NetworkView) check {
	offMs, others := v.ClockOff, "the other members'"
	if v.Connected == 0 {
		if v.RelayClockOff == nil {
			return check{Name: "clock", OK: true, Detail: "No member is online to compare your clock with"}
		}
		offMs, others = *v.RelayClockOff, "the mailbox's"
	}
	off, way := time.Duration(offMs)*time.Millisecond, "ahead of"
	if off < 0 {
		way = "behind"
	}
	if off.Abs() <= maxClockSkew {
		return check{Name: "clock", OK: true, Detail: "Your clock is right"}
	}
	advice := "Let your system set the time automatically. Messages show the wrong time, and invites may expire too early or too late."
	if v.Connected <= 1 {
		advice = "One of the two is wrong. " + advice
	}
	by := strings.TrimSuffix(off.Abs().Round(time.Minute).String(), "0s")
	if days := off.Abs().Hours() / 24; days >= 2 {
		by = fmt.Sprintf("%.0f days", days)
	}
	return check{Name: "clock", Detail: fmt.Sprintf("Your clock is %s %s %s", by, way, others), Advice: advice}
}

func checkDisk(dir string) check {
	free, err := blob.FreeSpace(dir)
	switch {
	case err != nil:
		return check{Name: "disk", OK: true, Detail: "The free disk space is unknown: " + err.Error()}
	case free < blob.LowSpace:
		return check{Name: "disk", Detail: "Only " + humanparse.SizeText(free) + " are free", Advice: "Free some space. On a full disk DeMes cannot save messages."}
	}
	return check{Name: "disk", OK: true, Detail: humanparse.SizeText(free) + " are free"}
}

// checkKey says what protects the chats on this disk.
func checkKey(dir string) check {
	storage, err := keystore.StorageOfKey(dir)
	switch {
	case err != nil:
		return check{Name: "key", Detail: "The key of your chats cannot be read: " + err.Error(), Advice: "Check that the data folder belongs to you."}
	case storage == keystore.KeyPassphrase:
		return check{Name: "key", OK: true, Detail: "Your chats are protected by a passphrase"}
	case storage == keystore.KeyKeychain:
		return check{Name: "key", OK: true, Detail: "Your chats are protected by the system's keychain"}
	}
	return check{Name: "key", OK: true, Detail: "The key of your chats is stored next to them: anyone who can read the data folder can read your chats",
		Advice: "Set a passphrase: demes node passphrase set", onKeeper: &checkWords{detail: "A server has no key that opens messages"}}
}

// unchecked returns the result of a check whose request has failed.
func unchecked(what string, err error) []check {
	if err == nil {
		return nil
	}
	why := demes.Problem(demes.CodeInternal, err.Error(), "Try again.")
	errors.As(err, &why)
	return []check{{Name: what, Detail: "The " + what + " were not checked. " + why.Title, Advice: why.Detail}}
}

// checkBackups returns what is wrong with the node's backups: nothing, if all is well.
func checkBackups(ctx context.Context, node *client.Client) (bad []check) {
	account, err := client.Get[demes.AccountView](ctx, node, "/account")
	if err != nil {
		return unchecked("backups", err)
	}
	if account.RestoreCutShort {
		bad = append(bad, check{Name: "restore", Detail: "Restoring your backup was cut short, so this is still a new account",
			Advice: `Choose "I already use DeMes" in the page again: demes open`})
	}
	if !account.BackupFailed {
		return bad
	}
	state, err := client.Get[demes.BackupView](ctx, node, "/backup")
	if state.Failure != nil {
		why := state.Failure.Problem
		bad = append(bad, check{Name: "backup", Detail: "Your last backup failed. " + why.Title, Advice: why.Detail})
	}
	return append(bad, unchecked("backups", err)...)
}
