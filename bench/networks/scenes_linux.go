package networks

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/p2p/dht/dhttest"
)

// scenes are all stories, the quick ones first.
var scenes = slices.Concat([]scene{
	{"lan", "three computers in one home", true, lan},
	{"homes", "two homes, and one member with a public address, who goes away", true, homes},
	{"meeting", "two homes, nobody else, and a simulated DHT of 4 million nodes", true, rendezvous},
	{"libtorrent", "the same with 40 real nodes of libtorrent", true, libtorrent},
	{"consent", "whom a node asks: nobody without a reason, and nobody who is turned off", true, consent},
	{"cloud", "a machine whose public address is not its own, as at most providers", true, cloud},
	{"page", "a browser in one of two homes, which are connected through a third member", true, page},
	{"six", "IPv6 alone: a server, and two homes whose routers drop what comes unasked", false, six},
	{"later", "a guest finds members in its home that its link does not name", false, laterNearby},
	{"later-far", "the same in another home, through the simulated DHT", false, laterFar},
	{"symmetric", "the same, where one router uses another port for each destination", false, symmetricHome},
	{"mapped", "two homes whose routers open ports when asked, and nobody else", false, mapped},
	{"far", "five sites, 40 to 140 ms apart; the host's computer dies", false, far},
	{"flapping", "a laptop whose network comes and goes, ten times", false, flapping},
	{"moving", "a laptop changes from one home to another", false, moving},
	{"keeper", "two who are never online together, and a keeper between them that moves", true, keeper},
	{"server", "a chat's own server, with a certificate from pebble", true, serverWithCertificate},
	{"server-caddy", "the same behind a proxy", true, serverBehindCaddy},
	{"call", "a call between two homes that are connected only through a third member", true, call},
	{"nap", "a node sleeps, is frozen, moves and wakes", true, nap},
	{"lost", "a laptop is lost; its account is imported when everybody's addresses are others", false, lost},
	{"gigabit", "a file of 1 GB over a cable of 1 Gbit/s, and plain copies beside it", false, gigabit},
	{"fifty", "fifty members in seven homes and on a server: what they cost (needs a machine that does nothing else)", false, fifty},
}, quickOutsideScenes, routerScenes, outsideScenes, sleepScenes, mailScenes)

func lan(s *stage) {
	r, pc := s.home("home", cone)
	ann := s.node(pc, "Ann")
	bo := s.node(s.plugged(r, "bo-pc", 12), "Bo")
	cy := s.node(s.plugged(r, "cy-pc", 13), "Cy")
	if !s.gather(ann, bo, cy) {
		return
	}
	s.talk("messages of all", stepTimeout, ann, bo, cy)
	s.restart(func() {
		for i, n := range s.nodes {
			s.must(n.at.lease(101 + i))
		}
	}, ann, bo, cy)
	s.untilConnected("all restart with new addresses, and find each other", 90*time.Second, ann, bo, cy)
	s.talk("messages of all after that", stepTimeout, ann, bo, cy)
}

func homes(s *stage) {
	ann := s.node(s.public("ann"), "Ann")
	_, bobs := s.home("bob", cone)
	_, carols := s.home("carol", cone)
	bob, carol := s.node(bobs, "Bob"), s.node(carols, "Carol")
	s.warmUp()
	if !s.gather(ann, bob, carol) {
		return
	}
	s.untilConnected("the homes are connected", stepTimeout, bob, carol)
	s.direct("… without anybody between them", 60*time.Second, bob, carol)
	ann.stop()
	s.talk("the public member goes; the homes talk on", 60*time.Second, bob, carol)
	s.restart(s.awaitNATExpiry, bob, carol)
	s.untilConnected("both were off for long, and find each other without it", 60*time.Second, bob, carol)
}

func symmetricHome(s *stage) {
	ann := s.node(s.public("ann"), "Ann")
	_, bobs := s.home("bob", cone)
	_, carols := s.home("carol", symmetric)
	bob, carol := s.node(bobs, "Bob"), s.node(carols, "Carol")
	s.warmUp()
	if !s.gather(ann, bob, carol) {
		return
	}
	s.path("the homes are connected through Ann", stepTimeout, demes.PathRelayed, bob, carol)
	s.talk("messages of all", stepTimeout, ann, bob, carol)
}

func moving(s *stage) {
	ann := s.node(s.public("ann"), "Ann")
	_, bobs := s.home("bob", cone)
	_, carols := s.home("carol", cone)
	cafe, err := s.lab.home("cafe", cone)
	s.must(err)
	bob, carol := s.node(bobs, "Bob"), s.node(carols, "Carol")
	s.warmUp()
	if !s.gather(ann, bob, carol) {
		return
	}
	s.must(carols.unplug())
	s.step("Carol's laptop is off the network", stepTimeout, func() error {
		if s.connected("", ann, carol) == nil {
			return errStill
		}
		return nil
	})
	s.must(carols.plug(cafe, 77))
	s.untilConnected("Carol's laptop is in a café, and connected with all", 60*time.Second, ann, bob, carol)
	s.direct("… directly", 60*time.Second, ann, bob, carol)
	s.talk("messages of all", stepTimeout, ann, bob, carol)
}

func mapped(s *stage) {
	if !s.hasMiniupnpd() {
		return
	}
	r, bobs := s.home("bob", cone)
	q, carols := s.home("carol", cone)
	forget := func() {
		for _, router := range []*router{r, q} {
			s.must(router.mapPorts(s.dir, portProtocols{}))
		}
	}
	forget()
	bob, carol := s.node(bobs, "Bob"), s.node(carols, "Carol")
	if !s.gather(bob, carol) {
		return
	}
	s.step("Bob's router has opened a port", stepTimeout, func() error {
		var self demes.NodeView
		if err := bob.call("GET", "/node", nil, &self); err != nil {
			return err
		}
		if !strings.Contains(strings.Join(self.Addresses, " "), r.address) {
			return fmt.Errorf("reached at %v", self.Addresses)
		}
		return nil
	})
	s.talk("messages of both", stepTimeout, bob, carol)
	s.restart(func() { s.awaitNATExpiry(); forget() }, bob, carol)
	s.untilConnected("both were off for long, and find each other", 60*time.Second, bob, carol)
}

func rendezvous(s *stage) {
	network := s.strangers()
	s.twoHomes(network.StopBootstrap) // then only the saved nodes lead into the DHT
}

// twoHomes plays with the DHT at dhttest.Entry. whileOff happens while both nodes are off.
func (s *stage) twoHomes(whileOff func()) {
	_, bobs := s.home("bob", cone)
	_, carols := s.home("carol", cone)
	entry := dhttest.Entry.String()
	bob, carol := s.node(bobs, "Bob", "--dht-node", entry), s.node(carols, "Carol", "--dht-node", entry)
	if !s.gather(bob, carol) {
		return
	}
	s.talk("messages of both", stepTimeout, bob, carol)
	moved, err := s.lab.home("cafe", cone)
	s.must(err)
	s.restart(func() {
		whileOff()
		s.must(carols.unplug())
		s.must(carols.plug(moved, 33))
	}, bob, carol)
	s.untilConnected("both were off, one is elsewhere now, and they find each other", 120*time.Second, bob, carol)
}

// cloud machines have a private address; the provider passes on what comes to the
// public one.
func cloud(s *stage) {
	r, vm := s.home("provider", cone)
	s.must(r.forward("192.168.1.11"))
	ann := s.node(vm, "Ann", "--p2p-port", "4001", "--public", r.address)
	_, bobs := s.home("bob", cone)
	_, carols := s.home("carol", symmetric)
	bob, carol := s.node(bobs, "Bob"), s.node(carols, "Carol")
	if !s.gather(ann, bob, carol) {
		return
	}
	s.untilConnected("the homes are connected", stepTimeout, bob, carol)
	s.talk("messages of all", stepTimeout, ann, bob, carol)
}

func six(s *stage) {
	var all []*node
	for _, name := range []string{"Ann", "Bob", "Carol"} {
		c, err := s.lab.six(strings.ToLower(name), name != "Ann")
		s.must(err)
		all = append(all, s.node(c, name))
	}
	if !s.gather(all[0], all[1:]...) {
		return
	}
	s.direct("all are connected directly", stepTimeout, all...)
	s.talk("messages of all", stepTimeout, all...)
}

// flapping pulls the plug of one of three again and again, and counts what that costs.
func flapping(s *stage) {
	ann := s.node(s.public("ann"), "Ann")
	r, bobs := s.home("bob", cone)
	_, carols := s.home("carol", cone)
	bob, carol := s.node(bobs, "Bob"), s.node(carols, "Carol")
	if !s.gather(ann, bob, carol) {
		return
	}
	before, err := ann.chat()
	s.must(err)
	for i := range 10 {
		s.must(bobs.unplug())
		time.Sleep(2 * time.Second)
		s.must(bobs.plug(r, 20+i))
		time.Sleep(4 * time.Second)
	}
	s.untilConnected("the network stays, and all are connected", 60*time.Second, ann, bob, carol)
	s.talk("messages of all", stepTimeout, ann, bob, carol)
	after, err := ann.chat()
	s.must(err)
	entries, terms := after.Head.Index-before.Head.Index, after.Term-before.Term
	s.step(fmt.Sprintf("it cost %d entries of the log and %d elections", entries, terms), 0, func() error {
		if entries > 40 || terms > 5 {
			return fmt.Errorf("more than 40 entries or 5 elections")
		}
		return nil
	})
}

// far has sites at distances like those between continents.
func far(s *stage) {
	if err := canDelay(); err != nil {
		s.skip(err.Error())
		return
	}
	var all []*node
	for i, name := range []string{"Ann", "Bob", "Carol", "Dan", "Eve"} {
		c := s.public(strings.ToLower(name))
		s.must(s.lab.impair([]int{8, 12, 20, 28, 35}[i], 0, s.dir)) // the way from one to another and back has four of them
		all = append(all, s.node(c, name))
	}
	if !s.gather(all[0], all[1:]...) {
		return
	}
	s.talk("messages of all", stepTimeout, all...)
	c, err := all[0].chat()
	s.must(err)
	var rest []*node
	for _, n := range all {
		if n.device == c.Host.Device {
			s.must(n.process.Process.Kill())
			<-n.ended
		} else {
			rest = append(rest, n)
		}
	}
	s.talk("the host's computer dies; messages of the others", stepTimeout, rest...)
}
