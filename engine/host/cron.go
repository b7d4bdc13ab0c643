package host

import "gyrum.ai/internal/effect/cron"

// cronHost implements cron.Host. What keeps cron from running a job is a part of file_stat, because the lock files of existing catalogs
// grant the type no other capability.
type cronHost struct{ liveReader }

func (r cronHost) Account(name string) (cron.Account, error) {
	e, err := r.cfg.Accounts.UserEntry(name)
	return cron.Account{Exists: e.Exists, Local: e.Local, UID: e.UID, GID: e.GID}, err
}

func (r cronHost) Journal() cron.Journal {
	journal, _ := r.cfg.Units.(cron.Journal)
	return journal
}
