package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/hub/webhook"
	"gyrum.ai/engine/catalog"
)

// config is the file /etc/gyrum-hub/config.yaml. docs/hub/config.md is generated from the doc tags.
type config struct {
	Format      int             `yaml:"format" doc:"Version of the file format. A hub refuses a newer one."`
	Listen      string          `yaml:"listen" doc:"Address and port for HTTPS. Hosts, browsers and gyrum fleet need no other port."`
	PublicURL   string          `yaml:"public_url" doc:"URL at which clients reach the hub, without a path. Links and the OIDC redirect use it. Default: address with the port of listen."`
	Messages    string          `yaml:"messages" doc:"Address and port of the embedded NATS server, which gyrum-hub backup uses."`
	Address     string          `yaml:"address" doc:"Hostname or IP address at which hosts reach this machine directly. Default: the host of public_url, or of listen."`
	Certificate string          `yaml:"certificate" doc:"PEM file with the certificate chain for browsers, reloaded when it changes. Hosts pin the hub's own key instead. Default: self-signed."`
	Key         string          `yaml:"key" doc:"PEM file with the private key of certificate."`
	Heartbeat   time.Duration   `yaml:"heartbeat" doc:"Interval of the hosts' heartbeats, at least 1s. A host that misses three is silent. Hosts learn it with the next publish."`
	Disk        gibibytes       `yaml:"disk" doc:"GiB for all streams (10, 10G or 1T), on each NATS server. Lowering it can drop the oldest reports and tapes; the hub refuses a value that would drop anything else."`
	NATS        string          `yaml:"nats" doc:"URLs of external NATS servers, separated by commas. --nats overrides it. Default: the embedded server."`
	Copies      int             `yaml:"copies" doc:"Replicas of each stream, 1 to 5. Default: 3 on a cluster, or more if a stream has more. Only an explicit value lowers the number."`
	People      []web.Person    `yaml:"people" doc:"Users who sign in with an SSH key."`
	Gate        []string        `yaml:"gate" doc:"Command and arguments to run before each wave but the first, with GYRUM_APPROVAL and GYRUM_WAVE set. The rollout stops if it fails or takes over 5 minutes."`
	OIDC        *web.OIDC       `yaml:"oidc" doc:"Sign-in to the web pages with OpenID Connect."`
	Metrics     metricsConfig   `yaml:"metrics" doc:"Access to /metrics. By default, it needs a session."`
	Webhook     *webhook.Config `yaml:"webhook" doc:"Notifications about hosts and rollouts."`

	// file and lineOf locate settings for error messages.
	file   string
	lineOf func(key string) int
}

type metricsConfig struct {
	TokenFile string `yaml:"token_file" doc:"File with a bearer token that gives access to /metrics and nothing else."`
	Public    bool   `yaml:"public" doc:"Serve /metrics, which names hosts, without authentication."`
}

// maxDisk is the upper bound of disk in bytes, and the limit of the embedded server. The streams enforce disk itself: a server with that
// limit would refuse to shrink them after disk was lowered.
const maxDisk = 1 << 50

func readConfig(file string) (*config, error) {
	if short, is := strings.CutSuffix(file, ".yaml"); is && exists(short+".yml") {
		if exists(file) {
			return nil, fmt.Errorf("%s and %s.yml both exist; delete one of the two files", file, short)
		}
		file = short + ".yml"
	}
	c := &config{file: file, Format: 1, Listen: "127.0.0.1:8443", Messages: "127.0.0.1:4222", Heartbeat: 30 * time.Second, Disk: 10}
	raw, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return c, c.validate()
	}
	if err != nil {
		return nil, err
	}
	c.lineOf, err = catalog.DecodeYAML(file, raw, c)
	if c.Format > 1 { // its keys may be unknown
		return nil, fmt.Errorf("%s has format %d, which needs a newer gyrum-hub", file, c.Format)
	}
	if err != nil {
		return nil, err
	}
	return c, c.validate()
}

// store returns how many bytes the streams and buckets may take. The server needs the rest itself.
func (c *config) store() int64 { return int64(c.Disk) << 30 * 9 / 10 }

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// gibibytes is a size in GiB. Its units are powers of 1024, as in systemd's settings.
type gibibytes int64

var sizeWithUnit = regexp.MustCompile(`(?i)^(0|[1-9][0-9]{0,8})(?:\.0+)? ?(?:([GT])(?:i?B|i)?)?$`)

// UnmarshalText implements encoding.TextUnmarshaler.
func (g *gibibytes) UnmarshalText(text []byte) error {
	m := sizeWithUnit.FindStringSubmatch(strings.ReplaceAll(string(text), "_", ""))
	if m == nil {
		return errors.New("write an integer of GiB, such as 10 or 10G")
	}
	n, err := strconv.Atoi(m[1])
	if *g = gibibytes(n); strings.EqualFold(m[2], "T") {
		*g <<= 10
	}
	return err
}
