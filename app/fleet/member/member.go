// Package member is the host's side of a hub. It runs in the agent:
//
//	m, err := member.New(member.Config{…})
//	config.Checked, config.Ask = m.Checked, m.Ask()
//	go m.Run(ctx)
//
// Whatever a check finds goes into a spool in the state folder first, and from there to the hub, until the hub has it on its disk. A hub that
// cannot be reached loses nothing and disturbs nothing. What comes from the hub counts only with the signatures that the host itself knows.
package member

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/fsys"
)

const (
	// beatEvery is the time between two heartbeats until the hub has said otherwise.
	beatEvery = 30 * time.Second
	// acknowledge is how long the hub may take to store a report.
	acknowledge = 5 * time.Second
	// firstRetry and lastRetry limit the time until a report is sent again.
	firstRetry, lastRetry = time.Second, 5 * time.Minute
	// readAgain is when the host reads again what it could not read or use.
	readAgain = 30 * time.Second
	// reconnect is the time until the next attempt to start gyrum-link.
	reconnect = 10 * time.Second
)

// Link is what gyrum-link does for the host.
type Link interface {
	Login(ctx context.Context, l pipe.Login) error
	Request(ctx context.Context, m pipe.Message) ([]byte, error)
	Send(ctx context.Context, m pipe.Message) error
	HTTP(ctx context.Context, r pipe.HTTP) (pipe.Reply, error)
	Close() error
}

// Config configures a member.
type Config struct {
	invite.Membership
	// StateDir is gyrum's state folder on System. Folder is where the member keeps what it knows; the default is fleet in StateDir.
	StateDir string
	System   fsys.ReadFS
	Folder   string
	// SignersFile is the file with the keys that this host accepts. The default is SignersFile.
	SignersFile string
	// InstallSigners starts what moves signers.new from Folder to SignersFile, if the member cannot write there. It may be nil.
	InstallSigners func(ctx context.Context) error
	Version        string
	Machine        message.Machine
	// Open opens the connection to gyrum-link.
	Open func(ctx context.Context, events func(pipe.Event)) (Link, error)
	// Plan makes a plan for a part of the host now.
	Plan func(ctx context.Context, s plan.Selection) (*drift.Report, error)
	// Apply starts an apply of a plan and does not wait for its end. by are the people who approved it.
	Apply func(ctx context.Context, planHash string, s plan.Selection, approval string, by []string) error
	// PlanUndo plans the way back from a recorded apply, and Undo starts that undo. Both may be nil.
	PlanUndo func(ctx context.Context, run string) (*view.UndoPlan, error)
	Undo     func(ctx context.Context, run, approval string, by []string) error
	// PlanCatalog and ApplyCatalog are like Plan and Apply for the whole catalog in another directory. Members of a pool need them.
	PlanCatalog  func(ctx context.Context, dir string) (*drift.Report, error)
	ApplyCatalog func(ctx context.Context, dir, planHash, approval string, by []string) error
	// Patcher patches the host, and Updates returns its patch level. Both may be nil.
	Patcher *Patcher
	Updates func(ctx context.Context) *drift.Updates
	// Dropped lists what gyrum applied and the catalog no longer declares. It may be nil.
	Dropped func(*engine.Engine) ([]string, error)
	// Applying reports whether an apply runs on the host.
	Applying func() bool
	// Snapshot examines the host. It may be nil.
	Snapshot func(ctx context.Context) verdict.Snapshot
	// UnitLog returns the last journal lines of a unit, without secrets. It may be nil.
	UnitLog func(ctx context.Context, unit string) []string
	// Self returns what a host knows of itself from its catalog, as approval.Decide needs it.
	Self func() (approval.Site, error)
	// Digest returns the catalog digest of this host in a folder.
	Digest func(folder string) (string, error)
	Log    func(text string)
}

// Member connects a host with its hub.
type Member struct {
	// history caches the newest applies, under mu. diagnosed is the health that was last reported.
	history   []message.Apply
	diagnosed atomic.Pointer[message.Health]

	Config
	folder folder
	spool  spool
	ask    chan string
	series string // see last

	// usedMu orders the writes of state.UsedApprovals, and judged says that there was one.
	usedMu sync.Mutex
	judged chan struct{}
	// retaping is set while a check for a new tape is scheduled.
	retaping atomic.Bool

	mu   sync.Mutex
	last last
	// cannotCheck says why the last check gave no report.
	cannotCheck string
	// news has what has happened since the loop looked last. wake says that there is something.
	news news
	wake chan struct{}

	connected atomic.Bool
	// outage and retry belong to the loop.
	outage Outage
	retry  time.Duration
	// converging is set while the approved state of the pool may need another look. It belongs to the loop.
	converging bool
	// interval is the time between two heartbeats. paced says that it has changed.
	interval atomic.Int64
	paced    chan struct{}
}

type news struct {
	connection *pipe.Event
	checks     []pipe.Message
	read       bool
	reported   bool
	beat       bool
}

// New returns a member.
func New(c Config) (*Member, error) {
	c.SignersFile = cmp.Or(c.SignersFile, SignersFile)
	m := &Member{Config: c, folder: folder(cmp.Or(c.Folder, string(folderOf(c.StateDir)))), ask: make(chan string, 1), wake: make(chan struct{}, 1), paced: make(chan struct{}, 1)}
	m.judged = make(chan struct{}, 1)
	m.interval.Store(int64(beatEvery))
	if _, err := ReadSigners(c.SignersFile); err != nil { // a host that accepts nothing should say so at once
		return nil, err
	}
	_, err := state.Outage.Read(state.OS, string(m.folder), &m.outage)
	if err != nil {
		return nil, err
	}
	if m.spool, err = m.folder.spool(); err != nil {
		return nil, err
	}
	if _, err = state.LastReport.Read(state.OS, string(m.folder), &m.last); m.last.Series == "" {
		m.last.Series = rand.Text()[:8]
	}
	m.series = m.last.Series
	return m, err
}

// Ask delivers the reasons for which the agent should check everything.
func (m *Member) Ask() <-chan string { return m.ask }

// please asks the agent for a check of everything.
func (m *Member) please(why string) {
	select {
	case m.ask <- why:
	default: // it will check anyway
	}
}

// happened notes news for the loop.
func (m *Member) happened(note func(*news)) {
	m.mu.Lock()
	note(&m.news)
	m.mu.Unlock()
	signal(m.wake)
}

// signal wakes whoever waits for a channel, unless that is due already.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// maxChecks is how many people can wait for the answer that a check has begun.
const maxChecks = 100

func (m *Member) event(e pipe.Event) {
	if e.Message != nil && string(e.Message.Body) == message.ReportAgain {
		m.reportAgain()
		return
	}
	if e.Message != nil && string(e.Message.Body) != message.FromHub && !strings.HasPrefix(string(e.Message.Body), message.PlanUndo) &&
		!strings.HasPrefix(string(e.Message.Body), message.PlanPatch) {
		return
	}
	m.happened(func(n *news) {
		switch {
		case e.Message == nil:
			n.connection = &e
		case e.Message.Subject == message.CheckAll, e.Message.Subject == message.CheckPrefix+message.Token(m.Host):
			if len(n.checks) < maxChecks {
				n.checks = append(n.checks, *e.Message)
			}
		default:
			n.read = true
		}
	})
}

// report logs a problem once.
func (m *Member) report(err error) {
	if text := err.Error(); text != m.outage.Text {
		m.Log("the hub: " + text)
		if m.outage.Text == "" {
			m.outage.Since = time.Now().UTC()
		}
		m.outage.Text = text
		_ = state.Outage.Write(state.OS, string(m.folder), m.outage) // the log has it, too
	}
}

// recovered notes that the hub answers.
func (m *Member) recovered() {
	if m.outage.Text != "" {
		m.outage = Outage{}
		m.Log("the hub is reachable again")
		_ = state.Outage.Write(state.OS, string(m.folder), m.outage)
	}
}

// Outage is why a host and its hub cannot work together.
type Outage struct {
	Since time.Time `json:"since"`
	Text  string    `json:"text"`
}

// ReadOutage returns what keeps a host from its hub. It is nil if there is nothing.
func ReadOutage(stateDir string) (*Outage, error) {
	t := &Outage{}
	if _, err := state.Outage.Read(state.OS, string(folderOf(stateDir)), t); err != nil || t.Text == "" {
		return nil, err
	}
	return t, nil
}

// live sends heartbeats, also while the host makes a plan.
func (m *Member) live(ctx context.Context, link Link) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.paced:
		case <-time.After(time.Duration(m.interval.Load())):
			m.beat(ctx, link)
		}
	}
}

func (m *Member) beat(ctx context.Context, link Link) {
	if !m.connected.Load() {
		return
	}
	m.mu.Lock()
	beat := message.Beat{Number: m.last.Number, At: time.Now().UTC(), Checked: m.last.Checked, CannotCheck: m.cannotCheck}
	m.mu.Unlock()
	body, _ := json.Marshal(beat)
	_ = link.Send(ctx, pipe.Message{Subject: message.BeatPrefix + message.Token(m.Host), Body: body}) // if it fails, other requests say so
}

// publish sends the oldest report that waits, or the newest tape. more reports whether others wait.
func (m *Member) publish(ctx context.Context, link Link) (more bool, err error) {
	waiting, err := m.spool.waiting()
	if err != nil || !m.connected.Load() {
		return false, err
	}
	if len(waiting) == 0 {
		return false, m.sendTape(ctx, link)
	}
	body, err := m.spool.read(waiting[0])
	if err != nil {
		return false, err
	}
	if len(body) > message.MaxReport { // the hub would never take it
		m.Log(fmt.Sprintf("the hub: report %d is too large and is left out", waiting[0].Number))
		return true, m.spool.done(waiting[0])
	}
	number := strconv.FormatInt(waiting[0].Number, 10)
	if err := m.store(ctx, link, pipe.Message{Subject: message.ReportPrefix + message.Token(m.Host), Body: body,
		Header: map[string]string{message.IDHeader: m.Host + "-" + m.series + "-" + number, message.NumberHeader: number, message.FoundHeader: waiting[0].Found}}); err != nil {
		return false, err
	}
	return true, m.spool.done(waiting[0])
}

// store sends something that the hub has to have on its disk.
func (m *Member) store(ctx context.Context, link Link, message pipe.Message) error {
	within, cancel := context.WithTimeout(ctx, acknowledge)
	defer cancel()
	answer, err := link.Request(within, message)
	if err == nil {
		err = acknowledged(answer)
	}
	if err != nil {
		m.report(fmt.Errorf("it does not store %s: %w", message.Subject, err))
	}
	return err
}

// acknowledged returns the error that an answer of JetStream contains.
func acknowledged(answer []byte) error {
	var a struct {
		Error *struct {
			Description string `json:"description"`
		} `json:"error"`
		Stream string `json:"stream"`
	}
	if err := json.Unmarshal(answer, &a); err != nil {
		return err
	}
	if a.Error != nil {
		return errors.New(a.Error.Description)
	}
	if a.Stream == "" {
		return errors.New("the answer says nothing about it")
	}
	return nil
}

// follow reads what the hub has for this host, and installs a new release of the catalog.
func (m *Member) follow(ctx context.Context, link Link) error {
	raw, err := link.Request(ctx, pipe.Message{Subject: message.DesiredSubject(m.Host)})
	if err != nil {
		return err
	}
	if len(raw) == 0 {
		var has installed
		if _, err := state.Release.Read(state.OS, string(m.folder), &has); err == nil && has.Digest != "" && !m.OwnCatalog {
			m.trouble("the newest catalog of the hub does not have this host any more")
		}
		return nil
	}
	var record message.DesiredRecord
	if err := json.Unmarshal(raw, &record); err != nil {
		return err
	}
	if record.Interval >= time.Second && m.interval.Swap(int64(record.Interval)) != int64(record.Interval) {
		signal(m.paced)
	}
	if m.OwnCatalog || len(record.Ticket) == 0 {
		return nil
	}
	var ticket release.Ticket
	if err := json.Unmarshal(record.Ticket, &ticket); err != nil {
		return err
	}
	fetch := func(ctx context.Context, digest string) ([]byte, error) {
		digest, part, _ := strings.Cut(digest, ".")
		reply, err := link.HTTP(ctx, pipe.HTTP{Hub: m.Hub, Method: pipe.Get, Path: "/files/" + digest + "?part=" + cmp.Or(part, "0"), Limit: catalog.MaxFile})
		if err == nil && reply.Status != pipe.StatusOK {
			err = fmt.Errorf("the hub returned status %d", reply.Status)
		}
		return reply.Body, err
	}
	changed, err := m.install(ctx, &ticket, fetch)
	if err == nil {
		m.converging, err = m.converge(ctx, record.Approved, fetch)
	}
	if err = errors.Join(err, m.writeSigners(ctx)); err != nil {
		m.trouble(err.Error())
	} else {
		m.trouble("")
	}
	if changed {
		m.please("the hub has a new release of the catalog")
	}
	return err
}
