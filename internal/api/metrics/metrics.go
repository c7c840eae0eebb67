//go:build !js

// Package metrics serves what operators and developers look at: the node's Prometheus metrics, and
// Go's profiles.
package metrics

import (
	"context"
	"net/http"
	"net/http/pprof"
	runtimemetrics "runtime/metrics"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/demes-chat/demes/internal/inspect/histogram"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/runner"
)

// Handle serves what operators and developers look at. current returns nil while the profile is locked.
func Handle(mux *http.ServeMux, current func() *node.Node) {
	registry := prometheus.NewRegistry() // of its own: nothing else registers here
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(statsCollector(current))
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
}

// statsCollector reads the node's numbers when they are asked for.
type statsCollector func() *node.Node

// Describe describes nothing, so that metrics cost nothing until somebody asks.
func (statsCollector) Describe(chan<- *prometheus.Desc) {}

// Collect lists all metrics of DeMes. None says which chat or which device it is about.
func (c statsCollector) Collect(out chan<- prometheus.Metric) {
	n, m := c(), metrics(out)
	if n == nil {
		m.addStats(runner.Stats{})
		return
	}
	stats := n.Stats()
	m.addStats(stats)
	if n.Describe().Keeper {
		m.addKeeper(n, stats)
	}
}

// addKeeper leaves out what cannot be measured, since a zero would look like a result.
func (m metrics) addKeeper(n *node.Node, s runner.Stats) {
	m.counter("pushes_total", "Pushes that were sent to a push service, with retries.", float64(s.Pushes))
	m.counter("pushes_failed_total", "Pushes that failed, other than for an ended subscription.", float64(s.FailedPushes))
	if v, err := n.Storage(context.Background()); err == nil {
		m.gauge("disk_free_bytes", "Free space on the disk of the data folder.", float64(v.Free))
		m.gauge("files_bytes", "Size of the chats' files.", float64(v.Used))
		m.gauge("files_limit_bytes", "The limit of that size.", float64(v.Limit))
		m.gauge("mailbox_bytes", "Size of the mail.", float64(v.Mailboxes))
		m.gauge("undelivered_files", "Stored files that a reader still lacks.", float64(v.Keeper.UndeliveredFiles))
		m.gauge("undelivered_bytes", "Size of the stored files that a reader still lacks.", float64(v.Keeper.UndeliveredBytes))
	}
	if v, err := n.Certificate(); err == nil && v.ValidUntil != nil {
		m.gauge("certificate_remaining_seconds", "Time until the server's own certificate ends. A day has 86400.", time.Until(*v.ValidUntil).Seconds())
	}
}

func (m metrics) addStats(s runner.Stats) {
	m.gauge("chats", "Chats of this node.", float64(s.Chats))
	m.gauge("connections", "Devices that are connected.", float64(s.Connections))
	m.counter("messages_total", "Messages settled on this device.", float64(s.Messages))
	m.counter("chat_wakeups_total", "How often a chat looked for work.", float64(s.WakeUps))

	m.counter("elections_total", "How often a chat got a host, also its first or the same again.", float64(s.Elections))
	m.counter("host_changes_total", "How often another device became the host of a chat.", float64(s.HostChanges))
	m.counter("host_losses_total", "How often a chat lost its host.", float64(s.HostLosses))
	m.gauge("chats_hosted", "Chats that this device hosts.", float64(s.Hosted))
	m.gauge("chats_without_host", "Chats that have no host.", float64(s.Hostless))
	m.counter("without_host_seconds_total", "Time without a host, summed over the chats.", s.HostlessTime.Seconds())
	m.histogram("election_duration_seconds", "From noticing the loss of a host to having one again.", s.ElectionTimes)

	m.histogram("round_trip_seconds", "Round trips to connected devices.", s.RoundTrips)
	m.counter("round_trips_lost_total", "Heartbeats that did not arrive.", float64(s.LostProbes))
	for author, d := range map[string]runner.Delays{"self": s.Own, "other": s.Others} {
		const from = "From sending a message, or from the arrival of another device's, "
		m.histogram("message_shown_seconds", from+"until it was shown here.", d.Shown, "author", author)
		m.histogram("message_settled_seconds", from+"until it was settled here.", d.Settled, "author", author)
	}

	m.gauge("outbox_events", "Events of this device that wait to be signed and sent.", float64(s.Outbox))
	m.gauge("pending_events", "Events that are not settled yet.", float64(s.Pending))
	m.gauge("inbox_frames", "Received frames that wait for their chat.", float64(s.InboxFrames))
	m.gauge("link_queue_bytes", "Bytes that wait to be sent.", float64(s.LinkBytes))
	const dropped = "Frames that a queue did not take. Their contents are sent again."
	m.counter("frames_dropped_total", dropped, float64(s.InboxDrops), "queue", "inbox")
	m.counter("frames_dropped_total", dropped, float64(s.LinkDrops), "queue", "link")

	m.gauge("store_queue_batches", "Batches that wait for a transaction.", float64(s.StoreBatches))
	m.counter("store_commits_total", "Transactions of the store.", float64(s.Commits))
	m.counter("store_commit_errors_total", "Transactions that failed.", float64(s.CommitErrors))
	m.counter("store_commit_seconds_total", "Time that the transactions took.", s.CommitSeconds)
	m.gauge("store_commit_seconds_max", "The longest transaction.", s.CommitSecondsMost)
	m.histogram("store_commit_duration_seconds", "Time that a transaction took.", s.CommitTimes)
	m.gauge("store_bytes", "Size of the database and its logs, without the chats' files.", float64(s.StoreBytes))
	m.counter("store_checkpoints_total", "How often the write-ahead log was moved into the database.", float64(s.Checkpoints))

	m.counter("spans_exported_total", "Spans that the OpenTelemetry collector has taken.", float64(s.SpansSent))
	m.counter("spans_dropped_total", "Spans that were given up.", float64(s.SpansDropped))
	m.gauge("heap_live_bytes", "Memory that was in use at the last garbage collection.", liveHeap())
}

func liveHeap() float64 {
	sample := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}}
	runtimemetrics.Read(sample)
	return float64(sample[0].Value.Uint64())
}

// metrics takes the metrics of one request. A label is a name and a value.
type metrics chan<- prometheus.Metric

func (m metrics) gauge(name, help string, value float64) {
	m <- prometheus.MustNewConstMetric(describeMetric(name, help, nil), prometheus.GaugeValue, value)
}

func (m metrics) counter(name, help string, value float64, label ...string) {
	m <- prometheus.MustNewConstMetric(describeMetric(name, help, label), prometheus.CounterValue, value)
}

func (m metrics) histogram(name, help string, d histogram.Durations, label ...string) {
	m <- prometheus.MustNewConstHistogram(describeMetric(name, help, label), d.Count, d.Seconds, d.Buckets())
}

func describeMetric(name, help string, label []string) *prometheus.Desc {
	var labels prometheus.Labels
	if label != nil {
		labels = prometheus.Labels{label[0]: label[1]}
	}
	return prometheus.NewDesc("demes_"+name, help, nil, labels)
}
