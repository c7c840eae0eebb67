package otlp

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
)

// diary is a log that a test can read while it is written.
type diary struct {
	mu   sync.Mutex
	text strings.Builder
}

func (d *diary) Write(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.text.Write(p)
}

func (d *diary) String() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.text.String()
}

func (d *diary) logger() *slog.Logger { return slog.New(slog.NewTextHandler(d, nil)) }

// read reads variables, given as NAME=value. "_" stands for the exporter's prefix, and a later
// one counts.
func read(log *diary, variables ...string) (Config, bool) {
	env := map[string]string{}
	for _, v := range variables {
		name, value, _ := strings.Cut(v, "=")
		if strings.HasPrefix(name, "_") {
			name = "OTEL_EXPORTER_OTLP" + name
		}
		env[name] = value
	}
	return FromEnvironment(func(name string) string { return env[name] }, "1.2.3", log.logger())
}

func TestVariablesAreReadAsSpecified(t *testing.T) {
	for _, c := range []struct {
		set  string // divided by "|", after an endpoint
		want string // in the configuration; "off": nothing is exported
		logs string // empty: nothing is logged
	}{
		{"", "url=http://collector:4318/v1/traces headers=[] gzip=false timeout=10s share=1 delay=1s batch=512/2048", ""},
		{"", "{service.name demes} {service.version 1.2.3} {service.instance.id ", ""},
		{"_ENDPOINT=", "off", ""},
		{"_ENDPOINT=|_METRICS_ENDPOINT=http://collector|_TIMEOUT=soon", "off", ""},
		{"_ENDPOINT=https://collector/mine/", "url=https://collector/mine/v1/traces ", ""},
		{"_ENDPOINT= HTTP://[::1]:4318/mine ", "url=http://[::1]:4318/mine/v1/traces ", ""},
		{"_TRACES_ENDPOINT=http://other:1", "url=http://other:1/ ", ""},
		{"_ENDPOINT=|_TRACES_ENDPOINT=http://other/as/is/", "url=http://other/as/is/ ", ""},
		{"_ENDPOINT=localhost:4318", "off", "OTEL_EXPORTER_OTLP_ENDPOINT is not a URL"},
		{"_TRACES_ENDPOINT=http://", "off", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT is not a URL"},
		{"OTEL_SDK_DISABLED=TRUE", "off", "OTEL_SDK_DISABLED=TRUE"},
		{"OTEL_SDK_DISABLED=1", "url=", "variable=OTEL_SDK_DISABLED"},
		{"OTEL_TRACES_EXPORTER=none", "off", "OTEL_TRACES_EXPORTER=none"},
		{"OTEL_TRACES_EXPORTER=zipkin", "off", "OTEL_TRACES_EXPORTER=zipkin"},
		{"OTEL_TRACES_EXPORTER=console, OTLP", "url=", ""},
		{"_PROTOCOL=grpc", "off", "speaks only http/protobuf"},
		{"_PROTOCOL=grpc|_TRACES_PROTOCOL=http/protobuf", "url=", ""},
		{"_PROTOCOL=http/json", "url=", "variable=OTEL_EXPORTER_OTLP_PROTOCOL"},
		{"_HEADERS=a = b%20c+d , key=c2VjcmV0==,", "headers=[{a b c+d} {key c2VjcmV0==}]", ""},
		{"_HEADERS=a=b|_TRACES_HEADERS=c=d", "headers=[{c d}]", ""},
		{"_HEADERS=a=b,secret", "headers=[]", "variable=OTEL_EXPORTER_OTLP_HEADERS"},
		{"_HEADERS=a=secret%0D%0Ab: c", "headers=[]", "variable=OTEL_EXPORTER_OTLP_HEADERS"},
		{"_COMPRESSION=GZIP|_TIMEOUT=0", "gzip=true timeout=0s", ""},
		{"_COMPRESSION=zstd", "gzip=false", "one of none, gzip"},
		{"_TIMEOUT=5s", "timeout=10s", "variable=OTEL_EXPORTER_OTLP_TIMEOUT"},
		{"_TIMEOUT=-1", "timeout=10s", "variable=OTEL_EXPORTER_OTLP_TIMEOUT"},
		{"_ENDPOINT=https://collector|_CERTIFICATE=missing.pem", "off", "read OTEL_EXPORTER_OTLP_CERTIFICATE"},
		{"_ENDPOINT=https://collector|_CERTIFICATE=config.go", "off", "no certificate in PEM"},
		{"_ENDPOINT=https://collector|_CLIENT_KEY=missing.pem", "off", "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"},
		{"OTEL_RESOURCE_ATTRIBUTES=service.name=a,rack=b%2Cc|OTEL_SERVICE_NAME=z", "{rack b,c} {service.name z}]", ""},
		{"OTEL_RESOURCE_ATTRIBUTES=service.name=a,rack=%zz", "{service.name demes}", "variable=OTEL_RESOURCE_ATTRIBUTES"},
		{"OTEL_TRACES_SAMPLER=parentbased_traceidratio|OTEL_TRACES_SAMPLER_ARG=0.25", "share=0.25", ""},
		{"OTEL_TRACES_SAMPLER=traceidratio|OTEL_TRACES_SAMPLER_ARG=NaN", "share=1", "variable=OTEL_TRACES_SAMPLER_ARG"},
		{"OTEL_TRACES_SAMPLER=always_off", "share=0", ""},
		{"OTEL_TRACES_SAMPLER=xray", "share=1", "variable=OTEL_TRACES_SAMPLER"},
		{"OTEL_BSP_SCHEDULE_DELAY=20|OTEL_BSP_MAX_QUEUE_SIZE=100", "delay=20ms batch=100/100", ""},
		{"OTEL_BSP_MAX_EXPORT_BATCH_SIZE=0", "batch=512/", "variable=OTEL_BSP_MAX_EXPORT_BATCH_SIZE"},
	} {
		log, got := &diary{}, "off"
		if cfg, on := read(log, strings.Split("_ENDPOINT=http://collector:4318|"+c.set, "|")...); on {
			got = fmt.Sprintf("url=%v headers=%v gzip=%v timeout=%v share=%v delay=%v batch=%d/%d %v",
				cfg.Endpoint, cfg.Headers, cfg.Gzip, cfg.Timeout, cfg.Share, cfg.Delay, cfg.BatchSize, cfg.QueueSize, cfg.Resource)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s gives %s, want %s", c.set, got, c.want)
		}
		if said := log.String(); !strings.Contains(said, c.logs) || c.logs == "" && said != "" || strings.Contains(said, "secret") {
			t.Errorf("%s logs %q, want %q", c.set, said, c.logs)
		}
	}
}
