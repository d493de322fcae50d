--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: bells; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.bells (
    cluster text NOT NULL COLLATE pg_catalog."C",
    rung bigint NOT NULL
);


--
-- Name: budgets; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.budgets (
    budget text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: cases; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.cases (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    node text NOT NULL COLLATE pg_catalog."C",
    phase text NOT NULL COLLATE pg_catalog."C",
    revision bigint NOT NULL,
    drained_at text COLLATE pg_catalog."C",
    closed_at text COLLATE pg_catalog."C",
    doc text NOT NULL,
    seal bytea
);


--
-- Name: comments; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.comments (
    cluster text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    place bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    text text NOT NULL,
    CONSTRAINT comments_kind_check CHECK ((kind = ANY (ARRAY['comment'::text, 'reopen'::text, 'close'::text])))
);


--
-- Name: deliveries; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.deliveries (
    cluster text NOT NULL COLLATE pg_catalog."C",
    notice text NOT NULL COLLATE pg_catalog."C",
    channel text NOT NULL COLLATE pg_catalog."C",
    tries bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL,
    done boolean NOT NULL
);


--
-- Name: episodes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.episodes (
    cluster text NOT NULL COLLATE pg_catalog."C",
    fingerprint text NOT NULL COLLATE pg_catalog."C",
    starts_at text NOT NULL COLLATE pg_catalog."C",
    ends_at text COLLATE pg_catalog."C",
    received_at text NOT NULL COLLATE pg_catalog."C",
    labels text NOT NULL,
    seal bytea
);


--
-- Name: journal; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.journal (
    cluster text NOT NULL COLLATE pg_catalog."C",
    seq bigint NOT NULL,
    case_id bigint,
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL,
    hash bytea NOT NULL
);


--
-- Name: leases; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leases (
    cluster text NOT NULL COLLATE pg_catalog."C",
    holder text NOT NULL COLLATE pg_catalog."C",
    term bigint NOT NULL,
    until timestamp with time zone NOT NULL,
    CONSTRAINT leases_cluster_check CHECK ((cluster <> ''::text))
);


--
-- Name: measured; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.measured (
    cluster text NOT NULL COLLATE pg_catalog."C",
    task text NOT NULL COLLATE pg_catalog."C",
    ended text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL
);


--
-- Name: meta; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.meta (
    cluster text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    value text NOT NULL
);


--
-- Name: notices; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.notices (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    seq bigint NOT NULL,
    case_id bigint,
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL
);


--
-- Name: places; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.places (
    budget text NOT NULL COLLATE pg_catalog."C",
    cluster text NOT NULL COLLATE pg_catalog."C",
    node text NOT NULL COLLATE pg_catalog."C",
    case_id bigint,
    since text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: poison; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.poison (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    why text NOT NULL,
    size bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: records; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.records (
    cluster text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    case_id bigint,
    pending bigint NOT NULL,
    doc text NOT NULL,
    seal bytea NOT NULL
);


--
-- Name: requests; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.requests (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    at text NOT NULL COLLATE pg_catalog."C",
    doc text NOT NULL,
    reply text,
    replied_at text COLLATE pg_catalog."C",
    seal bytea
);


--
-- Name: schema; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.schema (
    one bigint NOT NULL,
    version bigint NOT NULL,
    oldest_reader bigint NOT NULL
);


--
-- Name: steps; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.steps (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    case_id bigint NOT NULL,
    tries bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL,
    seal bytea
);


--
-- Name: work_orders; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.work_orders (
    cluster text NOT NULL COLLATE pg_catalog."C",
    number bigint NOT NULL,
    key text NOT NULL COLLATE pg_catalog."C",
    case_id bigint NOT NULL,
    at text NOT NULL COLLATE pg_catalog."C",
    status text NOT NULL COLLATE pg_catalog."C",
    closed_at text COLLATE pg_catalog."C",
    doc text NOT NULL,
    CONSTRAINT work_orders_status_check CHECK ((status = ANY (ARRAY['open'::text, 'done'::text, 'cancelled'::text])))
);


--
-- Data for Name: bells; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.bells (cluster, rung) FROM stdin;
\.


--
-- Data for Name: budgets; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.budgets (budget) FROM stdin;
\.


--
-- Data for Name: cases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.cases (cluster, id, node, phase, revision, drained_at, closed_at, doc, seal) FROM stdin;
lab	1	pve2	stranded	5	\N	\N	{"id":1,"node":"pve2","policy":"manual","origin":{"origin":"person","by":"operator","reason":"pve2 is offline","yes":false},"opened_at":"2026-12-25T18:39:21.653Z","faults":[],"phase":{"phase":"stranded","since":"2026-12-25T18:39:21.653Z","cancelled":null},"in_place":null,"owed":{"maintenance":null,"noout":null,"guests":{},"work_order":{"since":"2026-12-25T18:39:21.653Z","round":1,"ticket":"WO-1","why":"","warning":null,"warned":0,"names":[]},"locate":[],"silence":null},"wait":{"wait":"stranded-guests","guests":[201]},"overran":false,"late":false,"heal":false,"took":null,"parts":{"baseline":{},"accepted":[],"given_up":{},"replaced":[],"osds":[],"osds_given_up":null,"told":false},"revision":5}	\\x80f68aed48918228cd842b489b7b74eac1cb3d379f377236d6bfc1f28e906a11
\.


--
-- Data for Name: comments; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.comments (cluster, key, number, place, at, kind, text) FROM stdin;
\.


--
-- Data for Name: deliveries; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.deliveries (cluster, notice, channel, tries, at, outcome, done) FROM stdin;
lab	red-cards/2026-12-25T18:39:14.017Z	oncall	1	2026-12-25T18:39:15.312000000Z	{"outcome":"done","ticket":null}	t
\.


--
-- Data for Name: episodes; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.episodes (cluster, fingerprint, starts_at, ends_at, received_at, labels, seal) FROM stdin;
\.


--
-- Data for Name: journal; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.journal (cluster, seq, case_id, at, doc, hash) FROM stdin;
lab	1	\N	2026-12-25T18:39:14.017000000Z	{"at":"2026-12-25T18:39:14.017Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"no way back: no backup or replica is known that survives"}}	\\x999c8334b1c4bd10aff7bbef525676e2697bc9f4abcb504eb0cc15d090a81fb1
lab	2	\N	2026-12-25T18:39:14.017000000Z	{"at":"2026-12-25T18:39:14.017Z","case":null,"what":{"noted":"red-card","guests":[204],"finding":"it has no backup"}}	\\x5d28d978ec6c3badf1e5509d467347da86648e058197996b752db0d1b00585e3
lab	3	\N	2026-12-25T18:39:15.820000000Z	{"at":"2026-12-25T18:39:15.82Z","case":null,"what":{"noted":"restore-tried","trial":{"guest":201,"from":"pbs","to":"tank","bytes":8589934592,"took":"2m30s","at":"2026-12-25T18:39:15.82Z","by":"operator"}}}	\\x5316cf97c8387b9af2206907cd344df4482b5a3031d470ece877569d74cbcc14
lab	4	1	2026-12-25T18:39:21.653000000Z	{"at":"2026-12-25T18:39:21.653Z","case":1,"what":{"noted":"recovery-begun","node":"pve2","by":"operator","cause":"pve2 is offline","guests":4}}	\\x0880844f9c27e75ebf4a02a7cdd9acbf63ff216ca6219026b73b4bd0c8993cd5
lab	5	1	2026-12-25T18:39:21.653000000Z	{"at":"2026-12-25T18:39:21.653Z","case":1,"what":{"noted":"work-order-asked","title":"pve2 is offline"}}	\\xcd0622e1b128f995e56b8c9d893e7d8fa8c715300feb3e2a45724b7e455cc390
lab	6	1	2026-12-25T18:39:21.653000000Z	{"at":"2026-12-25T18:39:21.653Z","case":1,"what":{"noted":"letters-written","occasion":"outage","customers":4}}	\\x0d18f4f3b1b66c7e32812f9705370a2876075fe6dbc1f22b250d4066698099d6
lab	7	1	2026-12-25T18:39:22.254000000Z	{"at":"2026-12-25T18:39:22.254Z","case":1,"what":{"noted":"seen-off","node":"pve2","by":"operator","serial":"5N81-4D2W"}}	\\xa331a164aae562624655bbba1e0c2ee1a0554d0442e37c84495eb4ac12eee717
lab	8	1	2026-12-25T18:39:22.254000000Z	{"at":"2026-12-25T18:39:22.254Z","case":1,"what":{"noted":"off-proved","node":"pve2","witness":"a person"}}	\\x259c0d0a3fde96dbd4568894c470174e461dc03d01539c997a317a4f218c1f52
lab	9	1	2026-12-25T18:39:22.254000000Z	{"at":"2026-12-25T18:39:22.254Z","case":1,"what":{"noted":"work-order-written","ticket":"WO-1"}}	\\x8f38c8d59cee2d375ae54795b170954c76160611cc5da98acb3709590a589451
lab	10	1	2026-12-25T18:39:22.254000000Z	{"at":"2026-12-25T18:39:22.254Z","case":1,"what":{"noted":"waits","wait":{"wait":"stranded-guests","guests":[201,202,203,204]}}}	\\xfe855c2cf57450ee570bde699b856e90c9d21339b1e4896965320cdaebac5103
lab	11	1	2026-12-25T18:39:22.254000000Z	{"at":"2026-12-25T18:39:22.254Z","case":1,"what":{"noted":"letters-written","occasion":"outage-update","customers":3}}	\\xd0d33755bd8dedb01974983c8126ba46cdbf29697d7114f4b54ed31f1259e9ab
lab	12	1	2026-12-25T18:39:30.795000000Z	{"at":"2026-12-25T18:39:30.795Z","case":1,"what":{"noted":"line-marked","guest":204,"name":"scratch","by":"operator","mark":"skipped","reason":"test machine"}}	\\xdc0e66b67ea68c916d286568754b96449a18afd8b716ccd00d1eb9aef42996dc
lab	13	1	2026-12-25T18:39:30.795000000Z	{"at":"2026-12-25T18:39:30.795Z","case":1,"what":{"noted":"waits","wait":{"wait":"stranded-guests","guests":[201,202,203]}}}	\\xde3696d6a094724427b20cca2b4f67c951d7de59b8f87e1348f0f5da5bff9d31
lab	14	1	2026-12-25T18:39:30.795000000Z	{"at":"2026-12-25T18:39:30.795Z","case":1,"what":{"noted":"letters-written","occasion":"recovered","customers":1}}	\\x8c04de33f7a30e492019d92a5c51a394388017542deb716203fff6e76a888d35
lab	15	1	2026-12-25T18:39:31.470000000Z	{"at":"2026-12-25T18:39:31.47Z","case":1,"what":{"noted":"line-marked","guest":202,"name":"files","by":"operator","mark":"done","reason":""}}	\\x1a016637f4ec9b83e9965217472ed14bc377cd7d3617cec3aa6b1f17998ddf30
lab	16	1	2026-12-25T18:39:31.470000000Z	{"at":"2026-12-25T18:39:31.47Z","case":1,"what":{"noted":"waits","wait":{"wait":"stranded-guests","guests":[201,203]}}}	\\xf9fa5fc5f035d29a2e4cb104eb18705c4b10ec6e521f70714aea7fe69f707102
lab	17	1	2026-12-25T18:39:31.470000000Z	{"at":"2026-12-25T18:39:31.47Z","case":1,"what":{"noted":"letters-written","occasion":"recovered","customers":1}}	\\x9e5b2926cbeb552679ea6734eb3c421adc03ab93d3ebb6415138c7eef44b2eb1
lab	18	1	2026-12-25T18:39:31.882000000Z	{"at":"2026-12-25T18:39:31.882Z","case":1,"what":{"noted":"vendor-noted","by":"operator","entry":{"number":"SR-4711","opened_at":"2026-12-25T18:39:31.882Z","promised":"a mainboard on site","promised_by":"2026-12-25T22:39:31Z","next":"the duty manager","next_at":"2026-12-25T20:39:31Z","delivered":false}}}	\\x869da4b369a2c8f3c6e93b52e7e1aa6338f54780e62517bda1acd46e4027daef
lab	19	1	2026-12-25T18:39:46.331000000Z	{"at":"2026-12-25T18:39:46.331Z","case":1,"what":{"noted":"guest-recovered","guest":203,"name":"crm","node":"pve3","down":"1m"}}	\\xb13959eee1f46e654c62de1f71e54f8b8fa548cebc5b2ac2823ede0f895b91c5
lab	20	1	2026-12-25T18:39:46.331000000Z	{"at":"2026-12-25T18:39:46.331Z","case":1,"what":{"noted":"waits","wait":{"wait":"stranded-guests","guests":[201]}}}	\\xf6eaa80a26af793beb2a11dd71f60a2507990afe747953e4fa6fc8e47b2fe835
lab	21	1	2026-12-25T18:39:46.331000000Z	{"at":"2026-12-25T18:39:46.331Z","case":1,"what":{"noted":"letters-written","occasion":"recovered","customers":1}}	\\x0288ed3d2749d8d5c95fc48d814da6a0b3c86bed115f07d1cfabe0a116a67a15
\.


--
-- Data for Name: leases; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leases (cluster, holder, term, until) FROM stdin;
lab	moved in	1	2026-12-25 18:55:15.065564+00
\.


--
-- Data for Name: measured; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.measured (cluster, task, ended, doc) FROM stdin;
\.


--
-- Data for Name: meta; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.meta (cluster, key, value) FROM stdin;
lab	journal_head	{"seq":21,"hash":"0288ed3d2749d8d5c95fc48d814da6a0b3c86bed115f07d1cfabe0a116a67a15"}
lab	kept_asked_at	2026-12-25T18:39:07.747000000Z
lab	next_case	2
lab	pruned_at	2026-12-25T18:39:07.747000000Z
lab	seal	7134c9b138ab4a18de36df56d44f2218b16e458860fa23191afad6d7f0f5b3d1
\.


--
-- Data for Name: notices; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.notices (cluster, id, seq, case_id, at, doc) FROM stdin;
lab	red-cards/2026-12-25T18:39:14.017Z	1	\N	2026-12-25T18:39:14.017000000Z	{"id":"red-cards/2026-12-25T18:39:14.017Z","at":"2026-12-25T18:39:14.017Z","urgency":"page","title":"1 new red card; the worst: no way back: no backup or replica is known that survives","body":"1 new red card; the worst: no way back: no backup or replica is known that survives\\n\\nWhat pitlane does: tells you this once. Nothing is broken yet, but these guests would come back late or not at all.\\n\\nWhat to do: pitlane recovery shows all cards.\\n- Guest 204: no way back: no backup or replica is known that survives. Give it shared disks, a replica, or a backup elsewhere with room to restore it.\\n- Guest 204: it has no backup. Back it up to a storage outside its node and its own storage.\\n","node":null,"case":null,"to":["oncall"]}
\.


--
-- Data for Name: places; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.places (budget, cluster, node, case_id, since) FROM stdin;
\.


--
-- Data for Name: poison; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.poison (cluster, id, at, why, size, body) FROM stdin;
\.


--
-- Data for Name: records; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.records (cluster, kind, key, case_id, pending, doc, seal) FROM stdin;
lab	card-counts	card-counts	\N	0	{"read_at":"2026-12-25T18:39:14.017Z","cards":{"red":1,"green":11}}	\\x2bf70ae84bca5f44ccc93e252962bab10b951fe08c357860ae1f8813d03d6cb2
lab	cluster-setup	cluster-setup	\N	0	{"read_at":"2026-12-25T18:39:14.017Z","setups_read_at":"2026-12-25T18:39:14.017Z","nodes":{"pve1":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve2":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve3":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}},"pve4":{"online":true,"address":"127.0.0.1","capacity":{"cores":16,"memory":68719476736,"memory_used":8589934592,"uptime":500000},"storages":{"pbs":{"shared":true,"free":3848290697216},"shared":{"shared":true,"free":3848290697216},"tank":{"shared":false,"free":3848290697216}}}},"bridges":{"pve1":["vmbr0"],"pve2":["vmbr0"],"pve3":["vmbr0"],"pve4":["vmbr0"]},"stores":{"pbs":{"kind":"pbs","shared":true,"nodes":[],"server":"192.0.2.50","base":"the server 192.0.2.50","backups":{"known":{"value":[],"at":"2026-12-25T18:39:14.101Z"}},"content":["backup"],"pool":null,"key":null},"shared":{"kind":"rbd","shared":true,"nodes":[],"server":null,"base":"this cluster's Ceph","backups":"not-asked","content":["images","rootdir"],"pool":null,"key":null},"tank":{"kind":"zfspool","shared":false,"nodes":[],"server":null,"base":null,"backups":"not-asked","content":["images","rootdir"],"pool":"tank","key":null}},"jobs":[{"id":"nightly","enabled":true,"storage":"pbs","node":null,"guests":{"all-but":[]}}],"privileges":{"granted":{"/":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/access":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/mapping":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/nodes":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/pool":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/sdn":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/storage":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"],"/vms":["Datastore.AllocateSpace","Datastore.Audit","Mapping.Audit","Pool.Audit","SDN.Audit","Sys.Audit","VM.Audit","VM.Backup","VM.Migrate","VM.PowerMgmt"]}},"reminded_at":"2026-12-25T18:39:14.017Z","pages":true}	\\xf845e0df00138326d188f2b267848679ce5e4f94603be49e0c5b789645e31e2f
lab	will	101	\N	0	{"guest":101,"name":"shop","kind":"qemu","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"scsi0","volume":"shared:vm-101-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":101,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/101/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xe751351fd61aa07e84f6edf0d26b5eb5199b4e66fe958ca963a3267db84ab0a1
lab	will	102	\N	0	{"guest":102,"name":"proxy","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-102-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":102,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/102/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x8db759887863d85f42accfe70a8d5dcf15f190ce376f1980568ed066ea77f75e
lab	will	103	\N	0	{"guest":103,"name":"wiki","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-103-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":103,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/103/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x61cbb7df3b06bcaa72595d0f970d25f7da3d391125f1ab9f1b831e45c9849427
lab	will	104	\N	0	{"guest":104,"name":"tickets","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-104-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":104,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/104/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xbb4592798442d8486da5b93269dea96b4072b7241d7259690a236a9910fba0dd
lab	will	105	\N	0	{"guest":105,"name":"blog","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"dental","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-105-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":105,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/105/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xb7f172a5f68680ceafedfbf37ff38c13aaa72252e423549a934b19800bb80eab
lab	will	106	\N	0	{"guest":106,"name":"forum","kind":"lxc","node":"pve1","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"rootfs","volume":"shared:subvol-106-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":106,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/ct/106/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x9ca22649d6e24600bc539b5730e377d016d0c386c0e5a1bcd6e8ce853620da68
lab	will	201	\N	0	{"guest":201,"name":"erp","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-201-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":201,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/201/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xa2131a256d9cdd488a9688fb8240af4f1253a266a505679258539cd823e3df36
lab	will	202	\N	0	{"guest":202,"name":"files","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-202-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":202,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/202/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\x94a2853ecb47f7411af6b7831f3752e196a5979600456647dcfe08c403d14e8f
lab	will	203	\N	0	{"guest":203,"name":"crm","kind":"qemu","node":"pve3","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"scsi0","volume":"shared:vm-203-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":203,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/203/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xe4ae1471a43ae18b060dd4f063b0bb0fef17461a4c75dfd1df30896c578683ff
lab	answer-link	fb9c62e9a1f8b02b84ac0dcdd04b851a2625fe63963d01c527fc72ee5ae8d229	1	0	{"sha256":"fb9c62e9a1f8b02b84ac0dcdd04b851a2625fe63963d01c527fc72ee5ae8d229","customer":"cafe","case":1}	\\xa515a10d4e813351de15bf407cd56a6fb848d2fcf107018ca9d993a3bd389b6f
lab	answer-link	ebe0f761d68e6c10042e921e195e5b291221249bd4e4299df90811d6d1f05b99	\N	0	{"sha256":"ebe0f761d68e6c10042e921e195e5b291221249bd4e4299df90811d6d1f05b99","customer":"cafe","case":null}	\\xf2e8b7352de6bfa6224c9cef15321ff2b8c0f7d724cba32471902c7dd868f4c7
lab	will	204	\N	0	{"guest":204,"name":"scratch","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-204-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[],"created_at":null,"paged":{"no-way-back":null,"no-good-backup":null},"red_since":"2026-12-25T18:39:14.017Z"}	\\xc826280efec6732ecd5c06020b979e641d5f359903503bcd6352dc344a4fc1e9
lab	will	301	\N	0	{"guest":301,"name":"dns","kind":"qemu","node":"pve3","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"disks":[{"key":"scsi0","volume":"shared:vm-301-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":301,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/301/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xd551eb224ef5e5dac784519a918f0f09679ddb1d42bb0e4974012d4628d515f7
lab	will	401	\N	0	{"guest":401,"name":"build","kind":"qemu","node":"pve4","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":null,"setup":{"disks":[{"key":"scsi0","volume":"shared:vm-401-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":401,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/401/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null}	\\xdc2e5006517aed1b2074d9b92e5da32f6818bd0d3a19a25d88b4e70499cad52c
lab	restore-trial	201/pbs/tank	\N	0	{"guest":201,"from":"pbs","to":"tank","bytes":8589934592,"took":"2m30s","at":"2026-12-25T18:39:15.82Z","by":"operator"}	\\x5c67fad3386a4a82a10951f39db934428226fd130100a4f23ee1bd642d5bfe55
lab	outage	2026-12-25T18:39:21.136Z/pve2	\N	0	{"node":"pve2","since":"2026-12-25T18:39:21.136Z","offline_since":"2026-12-25T18:39:21.136Z","storages":[],"declared":[],"unpaged_since":null,"seen_at":"2026-12-25T18:39:21.136Z","announced":true,"case":1,"begun_by":"operator","seen_off_by":"operator","proved":true,"lines":[{"will":{"guest":201,"name":"erp","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"acme","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-201-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":201,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/201/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null},"way":{"way":"restore","from":"pbs","volume":"pbs:backup/vm/201/2026-12-25T00:00:00Z","to":"tank","target":"pve3","takes":"4m","basis":"8.0 GiB of disks at 55 MiB/s as measured","data":{"as-of":"2026-12-25T00:00:00Z"},"obstacle":null,"notes":[]},"was_ha":false,"folder":"pve2","failed":[],"forecast":"5m","started_at":null,"running_since":null,"end":null},{"will":{"guest":204,"name":"scratch","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"energy","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-204-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[],"created_at":null,"paged":{"no-way-back":null,"no-good-backup":null},"red_since":"2026-12-25T18:39:14.017Z"},"way":{"way":"none","why":"no backup or replica is known that survives","target":null,"takes":null,"basis":null,"data":"unknown","obstacle":null,"notes":[]},"was_ha":false,"folder":"pve2","failed":[],"forecast":null,"started_at":null,"running_since":null,"end":["skipped","2026-12-25T18:39:30.795Z"]},{"will":{"guest":203,"name":"crm","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"cafe","setup":{"disks":[{"key":"scsi0","volume":"shared:vm-203-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":203,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/203/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null},"way":{"way":"move","target":"pve3","takes":"1m","basis":null,"data":"whole","obstacle":null,"notes":[]},"was_ha":false,"folder":"pve2","failed":[],"forecast":"2m","started_at":"2026-12-25T18:39:24.367Z","running_since":"2026-12-25T18:39:24.367Z","end":["elsewhere","2026-12-25T18:39:24.367Z"]},{"will":{"guest":202,"name":"files","kind":"qemu","node":"pve2","runs":true,"stopped_at":null,"ha":false,"template":false,"memory":2147483648,"pool":null,"owner":"bakery","setup":{"disks":[{"key":"scsi0","volume":"tank:vm-202-disk-0","bytes":8589934592,"backed_up":true,"replicated":true}],"discs":{},"devices":[],"hookscript":null,"onboot":false,"start_order":null,"network":{},"tags":[],"customer":null},"replicas":[],"backups":[{"store":"pbs","backup":{"guest":202,"at":"2026-12-25T00:00:00Z","bytes":8589934592,"verified":true,"volume":"pbs:backup/vm/202/2026-12-25T00:00:00Z","key":null}}],"created_at":null,"paged":{},"red_since":null},"way":{"way":"restore","from":"pbs","volume":"pbs:backup/vm/202/2026-12-25T00:00:00Z","to":"tank","target":"pve3","takes":"4m","basis":"8.0 GiB of disks at 55 MiB/s as measured","data":{"as-of":"2026-12-25T00:00:00Z"},"obstacle":null,"notes":[]},"was_ha":false,"folder":"pve2","failed":[],"forecast":"9m","started_at":null,"running_since":null,"end":["marked","2026-12-25T18:39:31.47Z"]}],"posted":[["unknown","2026-12-25T18:54:21.653Z"],["on-time","2026-12-25T19:02:30.795Z"]],"over_at":null,"returned_at":null,"closed":false}	\\x1d621775cb966504c2c3532d2ac80e8fc51c4dd84151394dad5a788920c747eb
lab	status-post	c47201e6fac4	\N	0	{"id":"c47201e6fac4","incident":"c47201e6fac4","at":"2026-12-25T18:39:21.653Z","order":"2026-12-25T18:39:21.653Z","title":null,"progress":"identified","impact":"partial","services":["Virtual servers"],"say":"found","text":"","ends":null,"next":null,"lead":null,"corrects":null}	\\xd3ecf8b530d83c1dafe557cedb5b2c6f983e448e4935fdedd8a21197acd4e570
lab	letter	acme/1/00000	1	0	{"customer":"acme","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"outage","update":{"at":"2026-12-25T18:39:21.653Z","change":"stage","stage":"working","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:54:21.653Z","eta":"unknown","harm":"off","emergency":true},"guests":{"201":{"name":"erp","harm":"off","off_for":null,"data":{"as-of":"2026-12-25T00:00:00Z"}}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@acme.example"},"first_at":"2026-12-25T18:39:21.828Z","last_at":"2026-12-25T18:39:21.828Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x1e508c2646071bcfcc3eb8a738d7d89ba66b672600ffae7a8bf6571411c64b86
lab	letter	bakery/1/00000	1	0	{"customer":"bakery","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"outage","update":{"at":"2026-12-25T18:39:21.653Z","change":"stage","stage":"working","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:54:21.653Z","eta":"unknown","harm":"off","emergency":true},"guests":{"202":{"name":"files","harm":"off","off_for":null,"data":{"as-of":"2026-12-25T00:00:00Z"}}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"post@bakery.example"},"first_at":"2026-12-25T18:39:21.919Z","last_at":"2026-12-25T18:39:21.919Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xe30ca23ab7d44a5c9b0b981ca5d8b8aabdce6675cce276fe2ff53b7368f3aff1
lab	letter	cafe/1/00000	1	0	{"customer":"cafe","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"outage","update":{"at":"2026-12-25T18:39:21.653Z","change":"stage","stage":"working","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:54:21.653Z","eta":"unknown","harm":"off","emergency":true},"guests":{"203":{"name":"crm","harm":"off","off_for":null,"data":"whole"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"bonjour@cafe.example"},"first_at":"2026-12-25T18:39:22.113Z","last_at":"2026-12-25T18:39:22.113Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xcee7a4995077c97beafb4acbf605fd2ad2216df998166b8dc1b3312183338e40
lab	letter	energy/1/00000	1	0	{"customer":"energy","case":1,"number":0,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"outage","update":{"at":"2026-12-25T18:39:21.653Z","change":"stage","stage":"working","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:54:21.653Z","eta":"unknown","harm":"off","emergency":true},"guests":{"204":{"name":"scratch","harm":"off","off_for":null,"data":"unknown"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@energy.example"},"first_at":"2026-12-25T18:39:22.244Z","last_at":"2026-12-25T18:39:22.244Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x23c23f4528b650ae506ed4c3f039c88e39f6604cf0c41601ce9bfbf572066cfb
lab	answer-link	98531d61d99adfccda9ade6333a6831264dffd0b392f6d581f9d0eb0e72620b3	1	0	{"sha256":"98531d61d99adfccda9ade6333a6831264dffd0b392f6d581f9d0eb0e72620b3","customer":"acme","case":1}	\\xf7f03a87f39cc3fbb29b7ef63bf58cdb72f24dffeb30943036702ba6d115f6fd
lab	answer-link	9c8345c1a44d241d7a22bfe7bf76df5c06e4fda7214154f27756dff383f06e0b	\N	0	{"sha256":"9c8345c1a44d241d7a22bfe7bf76df5c06e4fda7214154f27756dff383f06e0b","customer":"acme","case":null}	\\xe8cbf1f7088ec9dce1013107dbf98928d396db55a289191d6cf6ef7f992d2bf2
lab	answer-link	5e546d4c20c5d52b6003de17d25e1c2a0a2c8b4c8a2dcb2f432cb45b81343608	1	0	{"sha256":"5e546d4c20c5d52b6003de17d25e1c2a0a2c8b4c8a2dcb2f432cb45b81343608","customer":"bakery","case":1}	\\x6ab17c0f85301fdc6f0290e83c8fc0742416c175c3a5d7c5454aedfc3efada5a
lab	answer-link	97f225e4af2de35b93d987aac9a7b89cdecfdfdef4a7aeb6451c775541ab74cc	\N	0	{"sha256":"97f225e4af2de35b93d987aac9a7b89cdecfdfdef4a7aeb6451c775541ab74cc","customer":"bakery","case":null}	\\xd44840398d1f20ce7b8499b4bbb28bc41f42addc6a9064f4ef7837932979555d
lab	answer-link	0a74e2b339dd03691df769e983c006efc7f1f061d521cc5b9938f8e8a781487a	1	0	{"sha256":"0a74e2b339dd03691df769e983c006efc7f1f061d521cc5b9938f8e8a781487a","customer":"energy","case":1}	\\x2ce5407e6fd19b8aa1a8361ce2b38c9f580b613ecbcda1768388a84ea2e577e6
lab	answer-link	f8f8107d0c85fb29123f4e8b0ecb6fbae532abff1bfb893cad5e5ffa6d8eefa2	\N	0	{"sha256":"f8f8107d0c85fb29123f4e8b0ecb6fbae532abff1bfb893cad5e5ffa6d8eefa2","customer":"energy","case":null}	\\xe32833f5b9e54e3859cd0d62c5b71ddd79c4006be2e06e505a2bc3d0056da1a8
lab	letter	acme/1/00001	1	0	{"customer":"acme","case":1,"number":1,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"outage-update","update":{"at":"2026-12-25T18:39:22.254Z","change":"stage","stage":"working","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:58:22.254Z","eta":"on-time","harm":"off","emergency":true},"guests":{"201":{"name":"erp","harm":"off","off_for":null,"data":{"as-of":"2026-12-25T00:00:00Z"}}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@acme.example"},"first_at":"2026-12-25T18:39:22.506Z","last_at":"2026-12-25T18:39:22.506Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xc55cad719b606d8496031a35c0229d7128c83af8849a7529dd793f7517ce42f0
lab	letter	bakery/1/00001	1	0	{"customer":"bakery","case":1,"number":1,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"outage-update","update":{"at":"2026-12-25T18:39:22.254Z","change":"stage","stage":"working","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T19:02:22.254Z","eta":"on-time","harm":"off","emergency":true},"guests":{"202":{"name":"files","harm":"off","off_for":null,"data":{"as-of":"2026-12-25T00:00:00Z"}}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"post@bakery.example"},"first_at":"2026-12-25T18:39:22.71Z","last_at":"2026-12-25T18:39:22.71Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xecb8fd0b66a996cac525665dfac6fe31ed19e0ef8e3c9095f3c41471bfee478e
lab	letter	cafe/1/00001	1	0	{"customer":"cafe","case":1,"number":1,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"outage-update","update":{"at":"2026-12-25T18:39:22.254Z","change":"stage","stage":"working","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:55:22.254Z","eta":"on-time","harm":"off","emergency":true},"guests":{"203":{"name":"crm","harm":"off","off_for":null,"data":"whole"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"bonjour@cafe.example"},"first_at":"2026-12-25T18:39:22.884Z","last_at":"2026-12-25T18:39:22.884Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x1cb4f45ffa9b4430b384280c38baede092a12cae4d685fd2dfb09b0a4495333e
lab	status-post	d82d48cc1cd1	\N	0	{"id":"d82d48cc1cd1","incident":"c47201e6fac4","at":"2026-12-25T18:39:30.795Z","order":"2026-12-25T18:39:30.795Z","title":null,"progress":"identified","impact":"partial","services":["Virtual servers"],"say":"found","text":"","ends":"2026-12-25T19:02:30.795Z","next":null,"lead":null,"corrects":null}	\\x75f128a500663bef4208205d21f61d23cbff3a9c0d96e61d40c4599c64ec920b
lab	letter	energy/1/00001	1	0	{"customer":"energy","case":1,"number":1,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"recovered","update":{"at":"2026-12-25T18:39:30.795Z","change":"stage","stage":"done","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:39:30.795Z","eta":"on-time","harm":"off","emergency":true},"guests":{"204":{"name":"scratch","harm":"off","off_for":null,"data":"unknown"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"it@energy.example"},"first_at":"2026-12-25T18:39:30.989Z","last_at":"2026-12-25T18:39:30.989Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x2922e8b5ef8ec51533880c5fe9f78e1bda9aef7d22614ef380f5d71758864ab4
lab	letter	bakery/1/00002	1	0	{"customer":"bakery","case":1,"number":2,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"recovered","update":{"at":"2026-12-25T18:39:31.47Z","change":"stage","stage":"done","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:39:31.47Z","eta":"on-time","harm":"off","emergency":true},"guests":{"202":{"name":"files","harm":"nothing","off_for":null,"data":"unknown"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"post@bakery.example"},"first_at":"2026-12-25T18:39:31.701Z","last_at":"2026-12-25T18:39:31.701Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\xc099c44cf6e0eb60fd46ed25fea08ab317627adda58f971928065a930bfd2dd9
lab	vendor-case	1	1	0	{"case":1,"entry":{"number":"SR-4711","opened_at":"2026-12-25T18:39:31.882Z","promised":"a mainboard on site","promised_by":"2026-12-25T22:39:31Z","next":"the duty manager","next_at":"2026-12-25T20:39:31Z","delivered":false}}	\\xb21fd36d1089477eff86d0ffbac116b4fa2d186b4067b85638991306d15b53a9
lab	letter	cafe/1/00002	1	0	{"customer":"cafe","case":1,"number":2,"question":0,"first_at":"2026-12-25T18:39:21.653Z","occasion":"recovered","update":{"at":"2026-12-25T18:39:46.331Z","change":"stage","stage":"done","begins":"2026-12-25T18:39:21.136Z","ends":"2026-12-25T18:39:24.367Z","eta":"on-time","harm":"off","emergency":true},"guests":{"203":{"name":"crm","harm":"nothing","off_for":null,"data":"whole"}},"silence":"go_on","delivery":{"aboard":[],"tries":[{"route":{"channel":"relay","address":"bonjour@cafe.example"},"first_at":"2026-12-25T18:39:46.547Z","last_at":"2026-12-25T18:39:46.547Z","count":1,"outcome":"accepted"}],"exhausted":false,"ended":true}}	\\x26f181abbce128cd2ab5880a04e8638a093a36e7961d11e24bf00584aa072369
\.


--
-- Data for Name: requests; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.requests (cluster, id, at, doc, reply, replied_at, seal) FROM stdin;
lab	a7e26646b0a983b980ca86eee2d949d4	2026-12-25T18:39:15.795000000Z	{"id":"a7e26646b0a983b980ca86eee2d949d4","by":"operator","at":"2026-12-25T18:39:15.795Z","ask":{"ask":"recovery","recovery":"tried","guest":201,"from":"pbs","to":"tank","took":"2m30s"}}	{"reply":"accepted","case":null}	2026-12-25T18:39:15.820000000Z	\N
lab	db74911c54efb97150638bed248e498f	2026-12-25T18:39:21.618000000Z	{"id":"db74911c54efb97150638bed248e498f","by":"operator","at":"2026-12-25T18:39:21.618Z","ask":{"ask":"recovery","recovery":"begin","node":"pve2","storages":[]}}	{"reply":"accepted","case":1}	2026-12-25T18:39:21.653000000Z	\N
lab	9800a157cf7d83a921b626d92477710a	2026-12-25T18:39:22.153000000Z	{"id":"9800a157cf7d83a921b626d92477710a","by":"operator","at":"2026-12-25T18:39:22.153Z","ask":{"ask":"recovery","recovery":"off","node":"pve2","serial":"5N81-4D2W"}}	{"reply":"accepted","case":1}	2026-12-25T18:39:22.254000000Z	\N
lab	cd5af1eea85b474162c897fdad70a82b	2026-12-25T18:39:30.713000000Z	{"id":"cd5af1eea85b474162c897fdad70a82b","by":"operator","at":"2026-12-25T18:39:30.713Z","ask":{"ask":"recovery","recovery":"skip","guest":204,"reason":"test machine"}}	{"reply":"accepted","case":1}	2026-12-25T18:39:30.795000000Z	\N
lab	ae2bce6f992302f178e2c35c102b1d9a	2026-12-25T18:39:31.297000000Z	{"id":"ae2bce6f992302f178e2c35c102b1d9a","by":"operator","at":"2026-12-25T18:39:31.297Z","ask":{"ask":"recovery","recovery":"done","guest":202}}	{"reply":"accepted","case":1}	2026-12-25T18:39:31.470000000Z	\N
lab	d56d71adb78abdfafccbbe44e7b97386	2026-12-25T18:39:31.742000000Z	{"id":"d56d71adb78abdfafccbbe44e7b97386","by":"operator","at":"2026-12-25T18:39:31.742Z","ask":{"ask":"vendor","case":1,"number":"SR-4711","opened_at":null,"promised":"a mainboard on site","promised_by":"2026-12-25T22:39:31Z","next":"the duty manager","next_at":"2026-12-25T20:39:31Z","delivered":false}}	{"reply":"accepted","case":1}	2026-12-25T18:39:31.882000000Z	\N
\.


--
-- Data for Name: schema; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schema (one, version, oldest_reader) FROM stdin;
1	2	1
\.


--
-- Data for Name: steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.steps (cluster, id, case_id, tries, at, outcome, seal) FROM stdin;
lab	case-1/work-order	1	1	2026-12-25T18:39:21.689000000Z	{"outcome":"done","ticket":"WO-1"}	\\xc9eb3b44815dd3d376998effe263f510459232b4862ed180d417208d508b4b3e
\.


--
-- Data for Name: work_orders; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work_orders (cluster, number, key, case_id, at, status, closed_at, doc) FROM stdin;
lab	1	case-1/work-order	1	2026-12-25T18:39:21.680000000Z	open	\N	{"node":"pve2","title":"pve2 is offline","body":"asked for by operator: pve2 is offline\\n\\npve2 died with guests aboard; they are being recovered. Before you switch it off, ask: pitlane show 1\\nWhen you are done: pitlane done 1\\n\\nIf pitlane is gone, this gives everything back:\\n# close the work order in its ticket system","checklist":["compare the serial number on the sheet with the one on the machine","do the work and write down what was changed"]}
\.


--
-- Name: bells bells_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.bells
    ADD CONSTRAINT bells_pkey PRIMARY KEY (cluster);


--
-- Name: budgets budgets_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.budgets
    ADD CONSTRAINT budgets_pkey PRIMARY KEY (budget);


--
-- Name: cases cases_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.cases
    ADD CONSTRAINT cases_pkey PRIMARY KEY (cluster, id);


--
-- Name: comments comments_cluster_number_place_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_cluster_number_place_key UNIQUE (cluster, number, place);


--
-- Name: comments comments_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_pkey PRIMARY KEY (cluster, key);


--
-- Name: deliveries deliveries_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (cluster, notice, channel);


--
-- Name: episodes episodes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.episodes
    ADD CONSTRAINT episodes_pkey PRIMARY KEY (cluster, fingerprint, starts_at);


--
-- Name: journal journal_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (cluster, seq);


--
-- Name: leases leases_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leases
    ADD CONSTRAINT leases_pkey PRIMARY KEY (cluster);


--
-- Name: measured measured_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.measured
    ADD CONSTRAINT measured_pkey PRIMARY KEY (cluster, task);


--
-- Name: meta meta_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (cluster, key);


--
-- Name: notices notices_cluster_seq_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_cluster_seq_key UNIQUE (cluster, seq);


--
-- Name: notices notices_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_pkey PRIMARY KEY (cluster, id);


--
-- Name: places places_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.places
    ADD CONSTRAINT places_pkey PRIMARY KEY (budget, cluster, node);


--
-- Name: poison poison_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.poison
    ADD CONSTRAINT poison_pkey PRIMARY KEY (cluster, id);


--
-- Name: records records_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.records
    ADD CONSTRAINT records_pkey PRIMARY KEY (cluster, kind, key);


--
-- Name: requests requests_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.requests
    ADD CONSTRAINT requests_pkey PRIMARY KEY (cluster, id);


--
-- Name: schema schema_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schema
    ADD CONSTRAINT schema_pkey PRIMARY KEY (one);


--
-- Name: steps steps_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.steps
    ADD CONSTRAINT steps_pkey PRIMARY KEY (cluster, id);


--
-- Name: work_orders work_orders_cluster_key_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work_orders
    ADD CONSTRAINT work_orders_cluster_key_key UNIQUE (cluster, key);


--
-- Name: work_orders work_orders_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work_orders
    ADD CONSTRAINT work_orders_pkey PRIMARY KEY (cluster, number);


--
-- Name: cases_by_closing; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX cases_by_closing ON public.cases USING btree (cluster, closed_at);


--
-- Name: deliveries_owed; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX deliveries_owed ON public.deliveries USING btree (cluster, done, notice);


--
-- Name: episodes_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX episodes_by_end ON public.episodes USING btree (cluster, ends_at);


--
-- Name: journal_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX journal_by_case ON public.journal USING btree (cluster, case_id, seq);


--
-- Name: measured_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX measured_by_end ON public.measured USING btree (cluster, ended);


--
-- Name: notices_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX notices_by_case ON public.notices USING btree (cluster, case_id);


--
-- Name: notices_by_time; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX notices_by_time ON public.notices USING btree (cluster, at);


--
-- Name: records_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX records_by_case ON public.records USING btree (cluster, case_id, kind, key);


--
-- Name: records_pending; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX records_pending ON public.records USING btree (cluster, kind, pending, key);


--
-- Name: requests_by_answer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX requests_by_answer ON public.requests USING btree (cluster, replied_at);


--
-- Name: steps_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX steps_by_case ON public.steps USING btree (cluster, case_id);


--
-- Name: work_orders_by_case; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX work_orders_by_case ON public.work_orders USING btree (cluster, case_id, number);


--
-- Name: comments comments_cluster_number_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.comments
    ADD CONSTRAINT comments_cluster_number_fkey FOREIGN KEY (cluster, number) REFERENCES public.work_orders(cluster, number);


--
-- Name: deliveries deliveries_cluster_notice_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_cluster_notice_fkey FOREIGN KEY (cluster, notice) REFERENCES public.notices(cluster, id);


--
-- Name: steps steps_cluster_case_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.steps
    ADD CONSTRAINT steps_cluster_case_id_fkey FOREIGN KEY (cluster, case_id) REFERENCES public.cases(cluster, id);


--
-- PostgreSQL database dump complete
--


