-- A node's database of schema 18, written by commit d02b74d3 in a simulated run: two OCPI parties with their tokens,
-- sessions and bills.
BEGIN TRANSACTION;
CREATE TABLE alert (
	id VARCHAR NOT NULL, 
	kind VARCHAR NOT NULL, 
	subject VARCHAR NOT NULL, 
	since_ms BIGINT NOT NULL, 
	details TEXT NOT NULL, 
	told TEXT NOT NULL, 
	closed_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE allotment (
	id VARCHAR NOT NULL, 
	station_id VARCHAR, 
	default_w INTEGER, 
	disobeys BOOLEAN NOT NULL, 
	number BIGINT NOT NULL, 
	grants TEXT NOT NULL, 
	wiring VARCHAR, 
	is_cleared BOOLEAN NOT NULL, 
	traits TEXT, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
CREATE TABLE archived_readings (
	id VARCHAR NOT NULL, 
	file VARCHAR NOT NULL, 
	count INTEGER NOT NULL, 
	curve TEXT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE bill (
	id VARCHAR NOT NULL, 
	number INTEGER NOT NULL, 
	kind VARCHAR NOT NULL, 
	cause VARCHAR NOT NULL, 
	session_id VARCHAR, 
	reservation_id VARCHAR, 
	point_id VARCHAR NOT NULL, 
	site_id VARCHAR, 
	driver_id VARCHAR NOT NULL, 
	id_tag VARCHAR, 
	tariff_id VARCHAR, 
	price_per_kwh_minor BIGINT NOT NULL, 
	time_zone VARCHAR, 
	currency VARCHAR NOT NULL, 
	started_ms BIGINT NOT NULL, 
	ended_ms BIGINT NOT NULL, 
	issued_ms BIGINT NOT NULL, 
	energy_wh BIGINT NOT NULL, 
	excl_minor BIGINT NOT NULL, 
	incl_minor BIGINT NOT NULL, 
	credits VARCHAR, 
	replaces VARCHAR, 
	issued_by VARCHAR, 
	reason VARCHAR, 
	periods TEXT NOT NULL, 
	lines TEXT NOT NULL, 
	taxes TEXT NOT NULL, 
	place TEXT NOT NULL, 
	corrections TEXT, 
	has_net_prices BOOLEAN NOT NULL, 
	session_seq BIGINT, 
	folded_driver VARCHAR, 
	company_address VARCHAR, 
	tax_number VARCHAR, 
	PRIMARY KEY (number)
);
INSERT INTO "bill" VALUES('server1.b1',1,'bill','session','server1.cp1-3.s1-5','server1.cp1-3.r1-4','server1.cp1-3',NULL,'CAK2DK3MVLSAK7MT2AIH@provider','APP3RRLJ4PH7IGDV','server1.public.v1',49,NULL,'EUR',1780271340000,1780271574131,1780271574141,1283,81,98,NULL,NULL,NULL,NULL,'[{"start_s":1780271340,"duration_s":24,"state":"paused","energy_wh":0,"power_w":null,"current_a":null},{"start_s":1780271364,"duration_s":210,"state":"charging","energy_wh":1283,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":1283,"quantity":"1.283","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":52,"incl_minor":63,"from_s":1780271364,"until_s":1780271574,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780271340,"until_s":1780271340,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":81,"amount_minor":17}]','{"name":"server1 cp1-3","address":null,"lat":-8.087165,"lon":-34.904725,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,12,'cak2dk3mvlsak7mt2aih@provider',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b2',2,'bill','session','server1.cp1-1.s1-5','server1.cp1-1.r1-4','server1.cp1-1',NULL,'CDTMKBGBRT3BCGFZHZH3@hub','APPVYJKML4OPCFGN','server1.public.v1',49,NULL,'EUR',1780271340000,1780271585005,1780271585009,1497,90,108,NULL,NULL,NULL,NULL,'[{"start_s":1780271340,"duration_s":245,"state":"charging","energy_wh":1497,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":1497,"quantity":"1.497","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":61,"incl_minor":73,"from_s":1780271340,"until_s":1780271585,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780271340,"until_s":1780271340,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":90,"amount_minor":18}]','{"name":"server1 cp1-1","address":null,"lat":-8.064149,"lon":-34.843122,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,12,'cdtmkbgbrt3bcgfzhzh3@hub',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b3',3,'bill','session','server1.cp1-2.s1-6','server1.cp1-2.r1-5','server1.cp1-2',NULL,'CIIPWUU7N7BBIJM3VLRW@provider','SERVER1-CP1-4','server1.public.v1',49,NULL,'EUR',1780271597294,1780271837294,1780271837303,733,59,71,NULL,NULL,NULL,NULL,'[{"start_s":1780271597,"duration_s":240,"state":"charging","energy_wh":733,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":733,"quantity":"0.733","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":30,"incl_minor":36,"from_s":1780271597,"until_s":1780271837,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780271597,"until_s":1780271597,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":59,"amount_minor":12}]','{"name":"server1 cp1-2","address":null,"lat":-8.038349,"lon":-34.858047,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,9,'ciipwuu7n7bbijm3vlrw@provider',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b4',4,'bill','session','server1.cp1-3.s1-16','server1.cp1-3.r1-15','server1.cp1-3',NULL,'CMZFOS4B2JHBETTRHJDF@provider','SERVER1-CP1-2','server1.public.v1',49,NULL,'EUR',1780271814601,1780272024601,1780272024606,1283,81,98,NULL,NULL,NULL,NULL,'[{"start_s":1780271814,"duration_s":210,"state":"charging","energy_wh":1283,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":1283,"quantity":"1.283","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":52,"incl_minor":63,"from_s":1780271814,"until_s":1780272024,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780271814,"until_s":1780271814,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":81,"amount_minor":17}]','{"name":"server1 cp1-3","address":null,"lat":-8.087165,"lon":-34.904725,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,18,'cmzfos4b2jhbettrhjdf@provider',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b5',5,'bill','session','server1.cp1-2.s1-12','server1.cp1-2.r1-11','server1.cp1-2',NULL,'CZOHHKGOE56KN5CHEIMB@hub','APPKUN2Q4IHF2OZS','server1.public.v1',49,NULL,'EUR',1780272077294,1780272322301,1780272322303,252,39,47,NULL,NULL,NULL,NULL,'[{"start_s":1780272077,"duration_s":245,"state":"charging","energy_wh":252,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":252,"quantity":"0.252","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":10,"incl_minor":12,"from_s":1780272077,"until_s":1780272322,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780272077,"until_s":1780272077,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":39,"amount_minor":8}]','{"name":"server1 cp1-2","address":null,"lat":-8.038349,"lon":-34.858047,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,19,'czohhkgoe56kn5cheimb@hub',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b6',6,'bill','session','server1.cp1-1.s1-16','server1.cp1-1.r1-15','server1.cp1-1',NULL,'C4BHSOKZUENHPED7XL5J@hub','SERVER1-CP1-5','server1.public.v1',49,NULL,'EUR',1780272014683,1780272344683,1780272344684,339,43,52,NULL,NULL,NULL,NULL,'[{"start_s":1780272014,"duration_s":330,"state":"charging","energy_wh":339,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":339,"quantity":"0.339","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":14,"incl_minor":17,"from_s":1780272014,"until_s":1780272344,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780272014,"until_s":1780272014,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":43,"amount_minor":9}]','{"name":"server1 cp1-1","address":null,"lat":-8.064149,"lon":-34.843122,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,19,'c4bhsokzuenhped7xl5j@hub',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b7',7,'bill','session','server1.cp1-2.s1-23','server1.cp1-2.r1-22','server1.cp1-2',NULL,'C3R6R64CZY6WEQ4O45EQ@provider','SERVER1-CP1-1','server1.public.v1',49,NULL,'EUR',1780272562319,1780272712319,1780272712321,458,47,57,NULL,NULL,NULL,NULL,'[{"start_s":1780272562,"duration_s":150,"state":"charging","energy_wh":458,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":458,"quantity":"0.458","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":18,"incl_minor":22,"from_s":1780272562,"until_s":1780272712,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780272562,"until_s":1780272562,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":47,"amount_minor":10}]','{"name":"server1 cp1-2","address":null,"lat":-8.038349,"lon":-34.858047,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,25,'c3r6r64czy6weq4o45eq@provider',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b8',8,'bill','session','server1.cp1-1.s1-23','server1.cp1-1.r1-22','server1.cp1-1',NULL,'CYCUO33QY5GMM653WF6U@provider','SERVER1-CP1-2','server1.public.v1',49,NULL,'EUR',1780272584699,1780272764699,1780272764702,1100,73,89,NULL,NULL,NULL,NULL,'[{"start_s":1780272584,"duration_s":180,"state":"charging","energy_wh":1100,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":1100,"quantity":"1.1","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":44,"incl_minor":54,"from_s":1780272584,"until_s":1780272764,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780272584,"until_s":1780272584,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":73,"amount_minor":16}]','{"name":"server1 cp1-1","address":null,"lat":-8.064149,"lon":-34.843122,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,25,'cycuo33qy5gmm653wf6u@provider',NULL,NULL);
INSERT INTO "bill" VALUES('server1.b9',9,'bill','session','server1.cp1-3.s1-22','server1.cp1-3.r1-21','server1.cp1-3',NULL,'CGI5TBTOO3MPSNY2H2SM@provider','SERVER1-CP1-4','server1.public.v1',49,NULL,'EUR',1780272679712,1780272960000,1780272960009,288,41,49,NULL,NULL,NULL,NULL,'[{"start_s":1780272679,"duration_s":281,"state":"charging","energy_wh":288,"power_w":null,"current_a":null}]','[{"kind":"energy","volume":288,"quantity":"0.288","unit":"kWh","unit_price":"0.49","tax_percent":"21","excl_minor":12,"incl_minor":14,"from_s":1780272679,"until_s":1780272960,"step_surplus":"0"},{"kind":"start","volume":1,"quantity":"1","unit":"","unit_price":"0.35","tax_percent":"21","excl_minor":29,"incl_minor":35,"from_s":1780272679,"until_s":1780272679,"step_surplus":"0"}]','[{"name":"VAT","percent":"21","base_minor":41,"amount_minor":8}]','{"name":"server1 cp1-3","address":null,"lat":-8.087165,"lon":-34.904725,"connector":"IEC_62196_T2","max_power_w":22000,"station_id":"server1-cp1","company":null}',NULL,0,25,'cgi5tbtoo3mpsny2h2sm@provider',NULL,NULL);
CREATE TABLE bill_due (
	id VARCHAR NOT NULL, 
	due_ms BIGINT NOT NULL, 
	awaits_station BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
CREATE TABLE card (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	expires_ms BIGINT, 
	parent VARCHAR, 
	is_app BOOLEAN NOT NULL, 
	created_ms BIGINT NOT NULL, 
	is_deleted BOOLEAN, 
	deletions TEXT, 
	concurrent BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
CREATE TABLE card_withdrawal (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE charging_point (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	lat FLOAT, 
	lon FLOAT, 
	address VARCHAR, 
	max_power_w INTEGER NOT NULL, 
	connector VARCHAR, 
	connector_label VARCHAR, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	terms TEXT NOT NULL, 
	maintenance BOOLEAN NOT NULL, 
	fault VARCHAR, 
	file_digest VARCHAR, 
	changed_ms BIGINT NOT NULL, 
	updated_ms BIGINT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	time_zone VARCHAR, 
	station_state VARCHAR, 
	tariff VARCHAR, 
	tariff_id VARCHAR, 
	own_price_minor INTEGER, 
	retired_ms BIGINT, 
	company VARCHAR, 
	site_id VARCHAR, 
	site_name VARCHAR, 
	site_time_zone VARCHAR, 
	is_restricted BOOLEAN, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
INSERT INTO "charging_point" VALUES('server1.cp1-1','server1 cp1-1',-8.064149,-34.843122,NULL,22000,'IEC_62196_T2',NULL,49,'EUR','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,'24b2680881a990ac',1780271040000,1780272980017,1,27,NULL,'OFFLINE','public','server1.public.v1',189,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.cp1-2','server1 cp1-2',-8.038349,-34.858047,NULL,22000,'IEC_62196_T2',NULL,49,'EUR','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,'b9854ded7bf83cb1',1780271040000,1780272980017,1,27,NULL,'OFFLINE','public','server1.public.v1',189,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.cp1-3','server1 cp1-3',-8.087165,-34.904725,NULL,22000,'IEC_62196_T2',NULL,49,'EUR','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,'498ab3982cb0d6c8',1780271040000,1780272980017,1,26,NULL,'OFFLINE','public','server1.public.v1',189,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO "charging_point" VALUES('server1.p1','server1 p1',-8.073338,-34.880928,NULL,22000,'IEC_62196_T2',NULL,49,'EUR','{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0}',0,NULL,'ff363807f6c6a77f',1780271040000,1780273069190,1,6,NULL,NULL,'public','server1.public.v1',189,NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE company (
	id VARCHAR NOT NULL, 
	name VARCHAR, 
	file_name VARCHAR, 
	address VARCHAR, 
	tax_number VARCHAR, 
	party VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "company" VALUES('server1',NULL,NULL,NULL,NULL,'NL-000');
CREATE TABLE contact (
	id VARCHAR NOT NULL, 
	email VARCHAR NOT NULL, 
	language VARCHAR NOT NULL, 
	muted TEXT NOT NULL, 
	last_error VARCHAR, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE contract (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	secret VARCHAR NOT NULL, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE driver_group (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	version INTEGER NOT NULL, 
	drivers TEXT, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	file_digest VARCHAR, 
	points TEXT, 
	PRIMARY KEY (id)
);
CREATE TABLE driver_notice (
	id VARCHAR NOT NULL, 
	subject VARCHAR NOT NULL, 
	is_blocked BOOLEAN NOT NULL, 
	at_ms BIGINT NOT NULL, 
	nodes TEXT NOT NULL, 
	text VARCHAR NOT NULL, 
	driver_id VARCHAR, 
	PRIMARY KEY (id)
);
CREATE TABLE erasure (
	id VARCHAR NOT NULL, 
	until_ms BIGINT NOT NULL, 
	card_digests TEXT NOT NULL, 
	secret VARCHAR, 
	name VARCHAR, 
	cards TEXT NOT NULL, 
	done_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE guest_card (
	id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	vouched_ms BIGINT NOT NULL, 
	charge VARCHAR, 
	PRIMARY KEY (id)
);
CREATE TABLE idempotency_key (
	id INTEGER NOT NULL, 
	"key" VARCHAR NOT NULL, 
	fingerprint VARCHAR NOT NULL, 
	status INTEGER NOT NULL, 
	body TEXT NOT NULL, 
	location VARCHAR, 
	epoch BIGINT, 
	seq BIGINT, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "idempotency_key" VALUES(1,'3-1-1','Reserve server1.p1 {"driver_id":"driver-1","start_ms":1780272892723,"end_ms":1780275409650}',201,'{"id":"server1.p1.r1-2","point_id":"server1.p1","driver_id":"driver-1","status":"RESERVED","start_ms":1780272892723,"end_ms":1780275409650,"released_ms":null,"trip_id":null,"price_per_kwh_minor":49,"currency":"EUR","open_ended":false,"reason":null,"created_ms":1780271331533,"tariff_id":"server1.public.v1","time_zone":null,"witness":[1,2],"no_show_ms":1780273792723,"cancel_until_ms":1780273792723,"point_status":null}','/v1/reservations/server1.p1.r1-2',1,2,1780271331533);
INSERT INTO "idempotency_key" VALUES(2,'3-1-2','Cancel server1.p1 {"reservation_id":"server1.p1.r1-2","driver_id":"driver-1"}',200,'{"id":"server1.p1.r1-2","point_id":"server1.p1","driver_id":"driver-1","status":"CANCELED","start_ms":1780272892723,"end_ms":1780275409650,"released_ms":1780271414904,"trip_id":null,"price_per_kwh_minor":49,"currency":"EUR","open_ended":false,"reason":"driver","created_ms":1780271331533,"tariff_id":"server1.public.v1","time_zone":null,"witness":[1,3],"no_show_ms":null,"cancel_until_ms":null,"point_status":null}',NULL,1,3,1780271414904);
INSERT INTO "idempotency_key" VALUES(3,'3-0-1','Reserve server1.p1 {"driver_id":"driver-0","start_ms":1780275196390,"end_ms":1780276465014}',201,'{"id":"server1.p1.r1-4","point_id":"server1.p1","driver_id":"driver-0","status":"RESERVED","start_ms":1780275196390,"end_ms":1780276465014,"released_ms":null,"trip_id":null,"price_per_kwh_minor":49,"currency":"EUR","open_ended":false,"reason":null,"created_ms":1780272649220,"tariff_id":"server1.public.v1","time_zone":null,"witness":[1,4],"no_show_ms":1780276096390,"cancel_until_ms":1780276096390,"point_status":null}','/v1/reservations/server1.p1.r1-4',1,4,1780272649220);
INSERT INTO "idempotency_key" VALUES(4,'3-aftermath-server1-reserve','Reserve server1.p1 {"driver_id":"aftermath-server1","start_ms":1780280269183,"end_ms":1780280569183}',201,'{"id":"server1.p1.r1-5","point_id":"server1.p1","driver_id":"aftermath-server1","status":"RESERVED","start_ms":1780280269183,"end_ms":1780280569183,"released_ms":null,"trip_id":null,"price_per_kwh_minor":49,"currency":"EUR","open_ended":false,"reason":null,"created_ms":1780273069183,"tariff_id":"server1.public.v1","time_zone":null,"witness":[1,5],"no_show_ms":1780280569183,"cancel_until_ms":1780280569183,"point_status":null}','/v1/reservations/server1.p1.r1-5',1,5,1780273069183);
INSERT INTO "idempotency_key" VALUES(5,'3-aftermath-server1-cancel','Cancel server1.p1 {"reservation_id":"server1.p1.r1-5","driver_id":"aftermath-server1"}',200,'{"id":"server1.p1.r1-5","point_id":"server1.p1","driver_id":"aftermath-server1","status":"CANCELED","start_ms":1780280269183,"end_ms":1780280569183,"released_ms":1780273069190,"trip_id":null,"price_per_kwh_minor":49,"currency":"EUR","open_ended":false,"reason":"driver","created_ms":1780273069183,"tariff_id":"server1.public.v1","time_zone":null,"witness":[1,6],"no_show_ms":null,"cancel_until_ms":null,"point_status":null}',NULL,1,6,1780273069190);
CREATE TABLE invitation (
	id VARCHAR NOT NULL, 
	role VARCHAR NOT NULL, 
	holder VARCHAR NOT NULL, 
	grants VARCHAR, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	use_by_ms BIGINT NOT NULL, 
	expires_ms BIGINT NOT NULL, 
	used_ms BIGINT, 
	device VARCHAR, 
	attempt VARCHAR, 
	PRIMARY KEY (id)
);
CREATE TABLE journal (
	ver INTEGER NOT NULL, 
	node VARCHAR NOT NULL, 
	epoch BIGINT NOT NULL, 
	point_id VARCHAR NOT NULL, 
	point_seq BIGINT NOT NULL, 
	type VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	data TEXT NOT NULL, 
	PRIMARY KEY (ver)
);
INSERT INTO "journal" VALUES(1,'server1',1,'server1.p1',1,'point.created',1780271040000,'{"spec":{"name":"server1 p1","location":{"lat":-8.073338,"lon":-34.880928,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":49,"currency":"EUR","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"ff363807f6c6a77f","time_zone":null,"tariff":"public","tariff_id":"server1.public.v1","own_price_minor":189,"retired_ms":null,"company":null,"site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(2,'server1',1,'server1.cp1-1',1,'point.created',1780271040000,'{"spec":{"name":"server1 cp1-1","location":{"lat":-8.064149,"lon":-34.843122,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":49,"currency":"EUR","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"24b2680881a990ac","time_zone":null,"tariff":"public","tariff_id":"server1.public.v1","own_price_minor":189,"retired_ms":null,"company":null,"site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(3,'server1',1,'server1.cp1-2',1,'point.created',1780271040000,'{"spec":{"name":"server1 cp1-2","location":{"lat":-8.038349,"lon":-34.858047,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":49,"currency":"EUR","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"b9854ded7bf83cb1","time_zone":null,"tariff":"public","tariff_id":"server1.public.v1","own_price_minor":189,"retired_ms":null,"company":null,"site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(4,'server1',1,'server1.cp1-3',1,'point.created',1780271040000,'{"spec":{"name":"server1 cp1-3","location":{"lat":-8.087165,"lon":-34.904725,"address":null},"max_power_w":22000,"connector":"IEC_62196_T2","price_per_kwh_minor":49,"currency":"EUR","terms":{"cancel_until_s":0,"early_start_s":900,"no_show_s":900,"late_stop_s":600,"min_window_s":300,"max_window_s":86400,"horizon_s":7776000,"max_reservations":0,"max_reserved_s":0},"connector_label":null,"file_digest":"498ab3982cb0d6c8","time_zone":null,"tariff":"public","tariff_id":"server1.public.v1","own_price_minor":189,"retired_ms":null,"company":null,"site_id":null,"site_name":null,"site_time_zone":null,"is_restricted":null}}');
INSERT INTO "journal" VALUES(5,'server1',1,'server1.cp1-1',2,'point.station_state',1780271040100,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(6,'server1',1,'server1.cp1-2',2,'point.station_state',1780271040100,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(7,'server1',1,'server1.cp1-3',2,'point.station_state',1780271040100,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(8,'server1',1,'server1.cp1-1',3,'point.station_state',1780271100390,'{"station_state":null}');
INSERT INTO "journal" VALUES(9,'server1',1,'server1.cp1-2',3,'point.station_state',1780271100390,'{"station_state":null}');
INSERT INTO "journal" VALUES(10,'server1',1,'server1.cp1-3',3,'point.station_state',1780271100390,'{"station_state":null}');
INSERT INTO "journal" VALUES(11,'server1',1,'server1.p1',2,'reservation.reserved',1780271331533,'{"reservation_id":"server1.p1.r1-2","driver_id":"driver-1","start_ms":1780272892723,"end_ms":1780275409650,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780271331533,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(12,'server1',1,'server1.cp1-1',4,'reservation.reserved',1780271340000,'{"reservation_id":"server1.cp1-1.r1-4","driver_id":"CDTMKBGBRT3BCGFZHZH3@hub","start_ms":1780271340000,"end_ms":1780278540000,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780271340000,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(13,'server1',1,'server1.cp1-1',5,'session.started',1780271340000,'{"session_id":"server1.cp1-1.s1-5","reservation_id":"server1.cp1-1.r1-4","driver_id":"CDTMKBGBRT3BCGFZHZH3@hub","start_ms":1780271340000,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null,"start_key":null,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(14,'server1',1,'server1.cp1-3',4,'reservation.reserved',1780271340000,'{"reservation_id":"server1.cp1-3.r1-4","driver_id":"CAK2DK3MVLSAK7MT2AIH@provider","start_ms":1780271340000,"end_ms":1780278540000,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780271340000,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(15,'server1',1,'server1.cp1-3',5,'session.started',1780271340000,'{"session_id":"server1.cp1-3.s1-5","reservation_id":"server1.cp1-3.r1-4","driver_id":"CAK2DK3MVLSAK7MT2AIH@provider","start_ms":1780271340000,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null,"start_key":null,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(16,'server1',1,'server1.cp1-1',6,'point.station_state',1780271340001,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(17,'server1',1,'server1.cp1-1',7,'session.attached',1780271340014,'{"session_id":"server1.cp1-1.s1-5","station_id":"server1-cp1","transaction_id":"921249748","id_tag":"APPVYJKML4OPCFGN","meter_start_wh":46416483,"started_ms":1780271340000,"driver_id":"CDTMKBGBRT3BCGFZHZH3@hub","start_key":"c630bf531eecd71e","tariff_id":null,"price_per_kwh_minor":null}');
INSERT INTO "journal" VALUES(18,'server1',1,'server1.cp1-1',8,'session.state',1780271340014,'{"session_id":"server1.cp1-1.s1-5","state":"paused","at_ms":1780271340000,"cost_minor":35,"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(19,'server1',1,'server1.cp1-1',9,'session.state',1780271340014,'{"session_id":"server1.cp1-1.s1-5","state":"charging","at_ms":1780271340010,"cost_minor":35,"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(20,'server1',1,'server1.cp1-3',6,'point.station_state',1780271340024,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(21,'server1',1,'server1.cp1-3',7,'session.attached',1780271364132,'{"session_id":"server1.cp1-3.s1-5","station_id":"server1-cp1","transaction_id":"1900341493","id_tag":"APP3RRLJ4PH7IGDV","meter_start_wh":46436497,"started_ms":1780271340000,"driver_id":"CAK2DK3MVLSAK7MT2AIH@provider","start_key":"415863206792ca51","tariff_id":null,"price_per_kwh_minor":null}');
INSERT INTO "journal" VALUES(22,'server1',1,'server1.cp1-3',8,'session.state',1780271364132,'{"session_id":"server1.cp1-3.s1-5","state":"paused","at_ms":1780271340000,"cost_minor":35,"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(23,'server1',1,'server1.cp1-3',9,'session.state',1780271364132,'{"session_id":"server1.cp1-3.s1-5","state":"charging","at_ms":1780271364127,"cost_minor":35,"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(24,'server1',1,'server1.p1',3,'reservation.released',1780271414904,'{"reservation_id":"server1.p1.r1-2","status":"CANCELED","released_ms":1780271414904,"reason":"driver"}');
INSERT INTO "journal" VALUES(25,'server1',1,'server1.cp1-1',10,'session.metered',1780271460012,'{"session_id":"server1.cp1-1.s1-5","energy_wh":733,"metered_ms":1780271460010,"cost_minor":71,"implausible_wh":null,"meter_stop_wh":46417216,"meter_peak_wh":null,"curve":[[1780271460010,733]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(26,'server1',1,'server1.cp1-3',10,'session.metered',1780271484130,'{"session_id":"server1.cp1-3.s1-5","energy_wh":733,"metered_ms":1780271484127,"cost_minor":71,"implausible_wh":null,"meter_stop_wh":46437230,"meter_peak_wh":null,"curve":[[1780271484127,733]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(27,'server1',1,'server1.cp1-3',11,'session.stopped',1780271574129,'{"session_id":"server1.cp1-3.s1-5","reservation_id":"server1.cp1-3.r1-4","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780271574129,"energy_wh":733,"cost_minor":71,"reason":"driver","implausible_wh":null,"metered_ms":1780271484127,"meter_stop_wh":46437230,"meter_peak_wh":null,"stop_reason":null,"stopped_ms":null,"curve":[],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(28,'server1',1,'server1.cp1-3',12,'session.settled',1780271574136,'{"session_id":"server1.cp1-3.s1-5","status":"COMPLETED","energy_wh":1283,"cost_minor":98,"implausible_wh":null,"metered_ms":1780271574131,"meter_stop_wh":46437780,"meter_peak_wh":null,"stop_reason":"Remote","ended_ms":1780271574129,"curve":[[1780271574131,1283]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(29,'server1',1,'server1.cp1-3',13,'point.station_state',1780271574588,'{"station_state":null}');
INSERT INTO "journal" VALUES(30,'server1',1,'server1.cp1-1',11,'session.metered',1780271580012,'{"session_id":"server1.cp1-1.s1-5","energy_wh":1466,"metered_ms":1780271580010,"cost_minor":107,"implausible_wh":null,"meter_stop_wh":46417949,"meter_peak_wh":null,"curve":[[1780271580010,1466]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(31,'server1',1,'server1.cp1-1',12,'session.stopped',1780271585009,'{"session_id":"server1.cp1-1.s1-5","reservation_id":"server1.cp1-1.r1-4","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780271585009,"energy_wh":1497,"cost_minor":108,"reason":"driver","implausible_wh":null,"metered_ms":1780271585005,"meter_stop_wh":46417980,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1780271585005,"curve":[[1780271585005,1497]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(32,'server1',1,'server1.cp1-1',13,'point.station_state',1780271585015,'{"station_state":null}');
INSERT INTO "journal" VALUES(33,'server1',1,'server1.cp1-2',4,'point.station_state',1780271597109,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(34,'server1',1,'server1.cp1-2',5,'reservation.reserved',1780271597305,'{"reservation_id":"server1.cp1-2.r1-5","driver_id":"CIIPWUU7N7BBIJM3VLRW@provider","start_ms":1780271597305,"end_ms":1780278797305,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780271597305,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(35,'server1',1,'server1.cp1-2',6,'session.started',1780271597305,'{"session_id":"server1.cp1-2.s1-6","reservation_id":"server1.cp1-2.r1-5","driver_id":"CIIPWUU7N7BBIJM3VLRW@provider","start_ms":1780271597305,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":"server1-cp1","transaction_id":"231611541","id_tag":"SERVER1-CP1-4","meter_start_wh":46426490,"began_ms":1780271597294,"start_key":"020847764896040b","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(36,'server1',1,'server1.cp1-2',7,'session.metered',1780271717296,'{"session_id":"server1.cp1-2.s1-6","energy_wh":366,"metered_ms":1780271717294,"cost_minor":53,"implausible_wh":null,"meter_stop_wh":46426856,"meter_peak_wh":null,"curve":[[1780271717294,366]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(37,'server1',1,'server1.cp1-3',14,'point.station_state',1780271814585,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(38,'server1',1,'server1.cp1-3',15,'reservation.reserved',1780271814610,'{"reservation_id":"server1.cp1-3.r1-15","driver_id":"CMZFOS4B2JHBETTRHJDF@provider","start_ms":1780271814610,"end_ms":1780279014610,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780271814610,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(39,'server1',1,'server1.cp1-3',16,'session.started',1780271814610,'{"session_id":"server1.cp1-3.s1-16","reservation_id":"server1.cp1-3.r1-15","driver_id":"CMZFOS4B2JHBETTRHJDF@provider","start_ms":1780271814610,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":"server1-cp1","transaction_id":"376535882","id_tag":"SERVER1-CP1-2","meter_start_wh":46437780,"began_ms":1780271814601,"start_key":"040f27476c3eef8b","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(40,'server1',1,'server1.cp1-2',8,'session.metered',1780271837296,'{"session_id":"server1.cp1-2.s1-6","energy_wh":733,"metered_ms":1780271837294,"cost_minor":71,"implausible_wh":null,"meter_stop_wh":46427223,"meter_peak_wh":null,"curve":[[1780271837294,733]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(41,'server1',1,'server1.cp1-2',9,'session.stopped',1780271837303,'{"session_id":"server1.cp1-2.s1-6","reservation_id":"server1.cp1-2.r1-5","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780271837303,"energy_wh":733,"cost_minor":71,"reason":"driver","implausible_wh":null,"metered_ms":1780271837294,"meter_stop_wh":46427223,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1780271837294,"curve":[[1780271837294,733]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(42,'server1',1,'server1.cp1-2',10,'point.station_state',1780271837309,'{"station_state":null}');
INSERT INTO "journal" VALUES(43,'server1',1,'server1.cp1-3',17,'session.metered',1780271934603,'{"session_id":"server1.cp1-3.s1-16","energy_wh":733,"metered_ms":1780271934601,"cost_minor":71,"implausible_wh":null,"meter_stop_wh":46438513,"meter_peak_wh":null,"curve":[[1780271934601,733]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(44,'server1',1,'server1.cp1-1',14,'point.station_state',1780272014653,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(45,'server1',1,'server1.cp1-1',15,'reservation.reserved',1780272014692,'{"reservation_id":"server1.cp1-1.r1-15","driver_id":"C4BHSOKZUENHPED7XL5J@hub","start_ms":1780272014692,"end_ms":1780279214692,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780272014692,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(46,'server1',1,'server1.cp1-1',16,'session.started',1780272014692,'{"session_id":"server1.cp1-1.s1-16","reservation_id":"server1.cp1-1.r1-15","driver_id":"C4BHSOKZUENHPED7XL5J@hub","start_ms":1780272014692,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":"server1-cp1","transaction_id":"993217530","id_tag":"SERVER1-CP1-5","meter_start_wh":46417980,"began_ms":1780272014683,"start_key":"7c5ef086b9944efe","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(47,'server1',1,'server1.cp1-3',18,'session.stopped',1780272024606,'{"session_id":"server1.cp1-3.s1-16","reservation_id":"server1.cp1-3.r1-15","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780272024606,"energy_wh":1283,"cost_minor":98,"reason":"driver","implausible_wh":null,"metered_ms":1780272024601,"meter_stop_wh":46439063,"meter_peak_wh":null,"stop_reason":"Local","stopped_ms":1780272024601,"curve":[[1780272024601,1283]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(48,'server1',1,'server1.cp1-2',11,'reservation.reserved',1780272077294,'{"reservation_id":"server1.cp1-2.r1-11","driver_id":"CZOHHKGOE56KN5CHEIMB@hub","start_ms":1780272077294,"end_ms":1780279277294,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780272077294,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(49,'server1',1,'server1.cp1-2',12,'session.started',1780272077294,'{"session_id":"server1.cp1-2.s1-12","reservation_id":"server1.cp1-2.r1-11","driver_id":"CZOHHKGOE56KN5CHEIMB@hub","start_ms":1780272077294,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":null,"transaction_id":null,"id_tag":null,"meter_start_wh":null,"began_ms":null,"start_key":null,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(50,'server1',1,'server1.cp1-2',13,'point.station_state',1780272077297,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(51,'server1',1,'server1.cp1-2',14,'session.attached',1780272077309,'{"session_id":"server1.cp1-2.s1-12","station_id":"server1-cp1","transaction_id":"1617910376","id_tag":"APPKUN2Q4IHF2OZS","meter_start_wh":46427223,"started_ms":1780272077294,"driver_id":"CZOHHKGOE56KN5CHEIMB@hub","start_key":"6cf76b9a4152404f","tariff_id":null,"price_per_kwh_minor":null}');
INSERT INTO "journal" VALUES(52,'server1',1,'server1.cp1-2',15,'session.state',1780272077309,'{"session_id":"server1.cp1-2.s1-12","state":"paused","at_ms":1780272077294,"cost_minor":35,"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(53,'server1',1,'server1.cp1-2',16,'session.state',1780272077309,'{"session_id":"server1.cp1-2.s1-12","state":"charging","at_ms":1780272077305,"cost_minor":35,"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(54,'server1',1,'server1.cp1-1',17,'session.metered',1780272134685,'{"session_id":"server1.cp1-1.s1-16","energy_wh":123,"metered_ms":1780272134683,"cost_minor":41,"implausible_wh":null,"meter_stop_wh":46418103,"meter_peak_wh":null,"curve":[[1780272134683,123]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(55,'server1',1,'server1.cp1-2',17,'session.metered',1780272197307,'{"session_id":"server1.cp1-2.s1-12","energy_wh":123,"metered_ms":1780272197305,"cost_minor":41,"implausible_wh":null,"meter_stop_wh":46427346,"meter_peak_wh":null,"curve":[[1780272197305,123]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(56,'server1',1,'server1.cp1-1',18,'session.metered',1780272254686,'{"session_id":"server1.cp1-1.s1-16","energy_wh":246,"metered_ms":1780272254683,"cost_minor":47,"implausible_wh":null,"meter_stop_wh":46418226,"meter_peak_wh":null,"curve":[[1780272254683,246]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(57,'server1',1,'server1.cp1-2',18,'session.metered',1780272317307,'{"session_id":"server1.cp1-2.s1-12","energy_wh":247,"metered_ms":1780272317305,"cost_minor":47,"implausible_wh":null,"meter_stop_wh":46427470,"meter_peak_wh":null,"curve":[[1780272317305,247]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(58,'server1',1,'server1.cp1-2',19,'session.stopped',1780272322303,'{"session_id":"server1.cp1-2.s1-12","reservation_id":"server1.cp1-2.r1-11","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780272322303,"energy_wh":252,"cost_minor":47,"reason":"driver","implausible_wh":null,"metered_ms":1780272322301,"meter_stop_wh":46427475,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1780272322301,"curve":[[1780272322301,252]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(59,'server1',1,'server1.cp1-2',20,'point.station_state',1780272322310,'{"station_state":null}');
INSERT INTO "journal" VALUES(60,'server1',1,'server1.cp1-1',19,'session.stopped',1780272344684,'{"session_id":"server1.cp1-1.s1-16","reservation_id":"server1.cp1-1.r1-15","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780272344684,"energy_wh":339,"cost_minor":52,"reason":"driver","implausible_wh":null,"metered_ms":1780272344683,"meter_stop_wh":46418319,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1780272344683,"curve":[[1780272344683,339]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(61,'server1',1,'server1.cp1-1',20,'point.station_state',1780272344692,'{"station_state":null}');
INSERT INTO "journal" VALUES(62,'server1',1,'server1.cp1-3',19,'point.station_state',1780272439676,'{"station_state":null}');
INSERT INTO "journal" VALUES(63,'server1',1,'server1.cp1-2',21,'point.station_state',1780272562304,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(64,'server1',1,'server1.cp1-2',22,'reservation.reserved',1780272562326,'{"reservation_id":"server1.cp1-2.r1-22","driver_id":"C3R6R64CZY6WEQ4O45EQ@provider","start_ms":1780272562326,"end_ms":1780279762326,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780272562326,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(65,'server1',1,'server1.cp1-2',23,'session.started',1780272562326,'{"session_id":"server1.cp1-2.s1-23","reservation_id":"server1.cp1-2.r1-22","driver_id":"C3R6R64CZY6WEQ4O45EQ@provider","start_ms":1780272562326,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":"server1-cp1","transaction_id":"293751414","id_tag":"SERVER1-CP1-1","meter_start_wh":46427475,"began_ms":1780272562319,"start_key":"1a4c527f258ab18c","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(66,'server1',1,'server1.cp1-1',21,'point.station_state',1780272584687,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(67,'server1',1,'server1.cp1-1',22,'reservation.reserved',1780272584708,'{"reservation_id":"server1.cp1-1.r1-22","driver_id":"CYCUO33QY5GMM653WF6U@provider","start_ms":1780272584708,"end_ms":1780279784708,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780272584708,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(68,'server1',1,'server1.cp1-1',23,'session.started',1780272584708,'{"session_id":"server1.cp1-1.s1-23","reservation_id":"server1.cp1-1.r1-22","driver_id":"CYCUO33QY5GMM653WF6U@provider","start_ms":1780272584708,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":"server1-cp1","transaction_id":"294357149","id_tag":"SERVER1-CP1-2","meter_start_wh":46418319,"began_ms":1780272584699,"start_key":"718e93bb08e1327c","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(69,'server1',1,'server1.p1',4,'reservation.reserved',1780272649220,'{"reservation_id":"server1.p1.r1-4","driver_id":"driver-0","start_ms":1780275196390,"end_ms":1780276465014,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780272649220,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(70,'server1',1,'server1.cp1-3',20,'point.station_state',1780272679676,'{"station_state":"OCCUPIED"}');
INSERT INTO "journal" VALUES(71,'server1',1,'server1.cp1-3',21,'reservation.reserved',1780272679725,'{"reservation_id":"server1.cp1-3.r1-21","driver_id":"CGI5TBTOO3MPSNY2H2SM@provider","start_ms":1780272679725,"end_ms":1780279879725,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780272679725,"open_ended":true,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(72,'server1',1,'server1.cp1-3',22,'session.started',1780272679725,'{"session_id":"server1.cp1-3.s1-22","reservation_id":"server1.cp1-3.r1-21","driver_id":"CGI5TBTOO3MPSNY2H2SM@provider","start_ms":1780272679725,"max_power_w":22000,"max_energy_wh":null,"price_per_kwh_minor":49,"currency":"EUR","station_id":"server1-cp1","transaction_id":"605877089","id_tag":"SERVER1-CP1-4","meter_start_wh":46439063,"began_ms":1780272679712,"start_key":"b21a6205aecce8a3","departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"awaits_car":false}');
INSERT INTO "journal" VALUES(73,'server1',1,'server1.cp1-2',24,'session.metered',1780272682321,'{"session_id":"server1.cp1-2.s1-23","energy_wh":366,"metered_ms":1780272682319,"cost_minor":53,"implausible_wh":null,"meter_stop_wh":46427841,"meter_peak_wh":null,"curve":[[1780272682319,366]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(74,'server1',1,'server1.cp1-1',24,'session.metered',1780272704703,'{"session_id":"server1.cp1-1.s1-23","energy_wh":733,"metered_ms":1780272704699,"cost_minor":71,"implausible_wh":null,"meter_stop_wh":46419052,"meter_peak_wh":null,"curve":[[1780272704699,733]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(75,'server1',1,'server1.cp1-2',25,'session.stopped',1780272712321,'{"session_id":"server1.cp1-2.s1-23","reservation_id":"server1.cp1-2.r1-22","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780272712321,"energy_wh":458,"cost_minor":57,"reason":"driver","implausible_wh":null,"metered_ms":1780272712319,"meter_stop_wh":46427933,"meter_peak_wh":null,"stop_reason":"Local","stopped_ms":1780272712319,"curve":[[1780272712319,458]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(76,'server1',1,'server1.cp1-1',25,'session.stopped',1780272764702,'{"session_id":"server1.cp1-1.s1-23","reservation_id":"server1.cp1-1.r1-22","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780272764702,"energy_wh":1100,"cost_minor":89,"reason":"driver","implausible_wh":null,"metered_ms":1780272764699,"meter_stop_wh":46419419,"meter_peak_wh":null,"stop_reason":"Local","stopped_ms":1780272764699,"curve":[[1780272764699,1100]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(77,'server1',1,'server1.cp1-3',23,'session.metered',1780272799713,'{"session_id":"server1.cp1-3.s1-22","energy_wh":124,"metered_ms":1780272799712,"cost_minor":41,"implausible_wh":null,"meter_stop_wh":46439187,"meter_peak_wh":null,"curve":[[1780272799712,124]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(78,'server1',1,'server1.cp1-2',26,'point.station_state',1780272862186,'{"station_state":null}');
INSERT INTO "journal" VALUES(79,'server1',1,'server1.cp1-3',24,'session.metered',1780272919715,'{"session_id":"server1.cp1-3.s1-22","energy_wh":247,"metered_ms":1780272919712,"cost_minor":47,"implausible_wh":null,"meter_stop_wh":46439310,"meter_peak_wh":null,"curve":[[1780272919712,247]],"idle_since_ms":null,"idle_fee_from_ms":null,"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(80,'server1',1,'server1.cp1-1',26,'point.station_state',1780272960002,'{"station_state":null}');
INSERT INTO "journal" VALUES(81,'server1',1,'server1.cp1-3',25,'session.stopped',1780272960009,'{"session_id":"server1.cp1-3.s1-22","reservation_id":"server1.cp1-3.r1-21","status":"COMPLETED","reservation_status":"FULFILLED","end_ms":1780272960009,"energy_wh":288,"cost_minor":49,"reason":"driver","implausible_wh":null,"metered_ms":1780272960000,"meter_stop_wh":46439351,"meter_peak_wh":null,"stop_reason":"EVDisconnected","stopped_ms":1780272960000,"curve":[[1780272960000,288]],"tariff_id":"server1.public.v1"}');
INSERT INTO "journal" VALUES(82,'server1',1,'server1.cp1-1',27,'point.station_state',1780272980017,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(83,'server1',1,'server1.cp1-2',27,'point.station_state',1780272980017,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(84,'server1',1,'server1.cp1-3',26,'point.station_state',1780272980017,'{"station_state":"OFFLINE"}');
INSERT INTO "journal" VALUES(85,'server1',1,'server1.p1',5,'reservation.reserved',1780273069183,'{"reservation_id":"server1.p1.r1-5","driver_id":"aftermath-server1","start_ms":1780280269183,"end_ms":1780280569183,"price_per_kwh_minor":49,"currency":"EUR","created_ms":1780273069183,"open_ended":false,"departure_ms":null,"wanted_wh":null,"tariff_id":"server1.public.v1","time_zone":null,"entry_id":null}');
INSERT INTO "journal" VALUES(86,'server1',1,'server1.p1',6,'reservation.released',1780273069190,'{"reservation_id":"server1.p1.r1-5","status":"CANCELED","released_ms":1780273069190,"reason":"driver"}');
CREATE TABLE node (
	id VARCHAR NOT NULL, 
	schema_version INTEGER NOT NULL, 
	epoch BIGINT NOT NULL, 
	ver BIGINT NOT NULL, 
	created_ms BIGINT NOT NULL, 
	started_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node" VALUES('server1',18,1,86,1780271040000,1780271040000);
CREATE TABLE node_run (
	id INTEGER NOT NULL, 
	started_ms BIGINT NOT NULL, 
	alive_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "node_run" VALUES(1,1780271040000,1780273249263);
CREATE TABLE ocpi_location (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	members TEXT NOT NULL, 
	evses TEXT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "ocpi_location" VALUES('server1-cp1',1,'{"address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"time_zone":"Europe/Amsterdam"}','[{"point_id":"server1.cp1-1","uid":"server1.cp1-1","members":"{}","is_removed":false},{"point_id":"server1.cp1-2","uid":"server1.cp1-2","members":"{}","is_removed":false},{"point_id":"server1.cp1-3","uid":"server1.cp1-3","members":"{}","is_removed":false}]');
CREATE TABLE ocpi_party (
	id VARCHAR NOT NULL, 
	state VARCHAR NOT NULL, 
	origins TEXT NOT NULL, 
	digests TEXT NOT NULL, 
	secret VARCHAR NOT NULL, 
	version VARCHAR NOT NULL, 
	endpoints TEXT NOT NULL, 
	roles TEXT NOT NULL, 
	registration BIGINT NOT NULL, 
	tokens BIGINT NOT NULL, 
	confirmed BIGINT NOT NULL, 
	updated_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "ocpi_party" VALUES('provider','connected','["https://provider.example"]','["54efa59753127f438114a8b9e90d489862c965771f94dcb1c796641759314b0c"]','fe7bd64db581427eaa914e8b1f1fac3c','2.2.1','[["locations","https://provider.example/locations"],["tariffs","https://provider.example/tariffs"],["sessions","https://provider.example/sessions"],["cdrs","https://provider.example/cdrs"],["tokens","https://provider.example/tokens"]]','[["EMSP","DE-P00"]]',1,5,6,1780272960011);
INSERT INTO "ocpi_party" VALUES('hub','connected','["https://hub.example"]','["6f96fb8c83081f7a68d07a2914f5965e05e16e49f9d4b010a81373420b192d34"]','19caf48b1b0a6e4f666488156dc5451f','2.3.0','[["locations","https://hub.example/locations"],["tariffs","https://hub.example/tariffs"],["sessions","https://hub.example/sessions"],["cdrs","https://hub.example/cdrs"],["tokens","https://hub.example/tokens"]]','[["HUB","DE-P01"]]',1,2,3,1780272344686);
CREATE TABLE ocpi_pass (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	owner VARCHAR NOT NULL, 
	uid VARCHAR NOT NULL, 
	token_type VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	auth_method VARCHAR NOT NULL, 
	reference VARCHAR, 
	id_tag VARCHAR, 
	station_id VARCHAR, 
	is_open BOOLEAN NOT NULL, 
	created_ms BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "ocpi_pass" VALUES('CDTMKBGBRT3BCGFZHZH3@hub','hub','DE-E01','SERVER1-CP1-DRIVER6','APP_USER','SERVER1-CP1-DRIVER6','COMMAND','efcf4a1181ad08fd',NULL,NULL,0,1780271340000);
INSERT INTO "ocpi_pass" VALUES('CAK2DK3MVLSAK7MT2AIH@provider','provider','DE-P00','SERVER1-CP1-DRIVER3','APP_USER','SERVER1-CP1-DRIVER3','COMMAND','89705906feed0c05',NULL,NULL,0,1780271340000);
INSERT INTO "ocpi_pass" VALUES('CIIPWUU7N7BBIJM3VLRW@provider','provider','DE-P00','SERVER1-CP1-4','RFID','SERVER1-CP1-4','AUTH_REQUEST','b3168806f492948f','SERVER1-CP1-4','server1-cp1',0,1780271597290);
INSERT INTO "ocpi_pass" VALUES('CMZFOS4B2JHBETTRHJDF@provider','provider','DE-P00','SERVER1-CP1-2','RFID','SERVER1-CP1-2','WHITELIST',NULL,'SERVER1-CP1-2','server1-cp1',0,1780271814593);
INSERT INTO "ocpi_pass" VALUES('C4BHSOKZUENHPED7XL5J@hub','hub','DE-E01','SERVER1-CP1-5','RFID','SERVER1-CP1-5','AUTH_REQUEST','b9a9436a4c2cd475','SERVER1-CP1-5','server1-cp1',0,1780272014677);
INSERT INTO "ocpi_pass" VALUES('CZOHHKGOE56KN5CHEIMB@hub','hub','DE-E01','SERVER1-CP1-DRIVER6','APP_USER','SERVER1-CP1-DRIVER6','COMMAND','901ef80fa9f517cc',NULL,NULL,0,1780272077294);
INSERT INTO "ocpi_pass" VALUES('C3R6R64CZY6WEQ4O45EQ@provider','provider','DE-P00','SERVER1-CP1-1','RFID','SERVER1-CP1-1','WHITELIST',NULL,'SERVER1-CP1-1','server1-cp1',0,1780272562315);
INSERT INTO "ocpi_pass" VALUES('CYCUO33QY5GMM653WF6U@provider','provider','DE-P00','SERVER1-CP1-2','RFID','SERVER1-CP1-2','WHITELIST',NULL,'SERVER1-CP1-2','server1-cp1',0,1780272584694);
INSERT INTO "ocpi_pass" VALUES('CGI5TBTOO3MPSNY2H2SM@provider','provider','DE-P00','SERVER1-CP1-4','RFID','SERVER1-CP1-4','AUTH_REQUEST','a4fee30b78325563','SERVER1-CP1-4','server1-cp1',0,1780272679708);
CREATE TABLE ocpi_session (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	session_id VARCHAR NOT NULL, 
	pass_id VARCHAR NOT NULL, 
	updated_ms BIGINT NOT NULL, 
	is_settled BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "ocpi_session" VALUES('74CA584EF7972263D748D5F4930DCB9E','hub','server1.cp1-1.s1-5','CDTMKBGBRT3BCGFZHZH3@hub',1780271585010,1);
INSERT INTO "ocpi_session" VALUES('F0F92D83A7FF57E46B565B263885FBBF','provider','server1.cp1-3.s1-5','CAK2DK3MVLSAK7MT2AIH@provider',1780271574141,1);
INSERT INTO "ocpi_session" VALUES('9BAF69941365D38263E6FE27B017D7BA','provider','server1.cp1-2.s1-6','CIIPWUU7N7BBIJM3VLRW@provider',1780271837304,1);
INSERT INTO "ocpi_session" VALUES('92F075E82B053E6B2925E741CA1311E5','provider','server1.cp1-3.s1-16','CMZFOS4B2JHBETTRHJDF@provider',1780272024607,1);
INSERT INTO "ocpi_session" VALUES('294FAF1F124C65C57CA017EA80329469','hub','server1.cp1-1.s1-16','C4BHSOKZUENHPED7XL5J@hub',1780272344685,1);
INSERT INTO "ocpi_session" VALUES('35639148553F5E365105EE3D348D7471','hub','server1.cp1-2.s1-12','CZOHHKGOE56KN5CHEIMB@hub',1780272322304,1);
INSERT INTO "ocpi_session" VALUES('25EDE9570351A4B0345F2302C040FBAD','provider','server1.cp1-2.s1-23','C3R6R64CZY6WEQ4O45EQ@provider',1780272712322,1);
INSERT INTO "ocpi_session" VALUES('CE2DEC8C8404408769F0EFBBC7A25B55','provider','server1.cp1-1.s1-23','CYCUO33QY5GMM653WF6U@provider',1780272764703,1);
INSERT INTO "ocpi_session" VALUES('5926662F3ECC99D474EE307E49352A0C','provider','server1.cp1-3.s1-22','CGI5TBTOO3MPSNY2H2SM@provider',1780272960010,1);
CREATE TABLE ocpi_token (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	registration BIGINT NOT NULL, 
	uid VARCHAR NOT NULL, 
	type VARCHAR NOT NULL, 
	document TEXT NOT NULL, 
	PRIMARY KEY (id)
);
INSERT INTO "ocpi_token" VALUES('hub DE-E01 RFID SERVER1-CP1-5','hub',1,'SERVER1-CP1-5','RFID','{"country_code":"DE","party_id":"E01","uid":"SERVER1-CP1-5","type":"RFID","contract_id":"SERVER1-CP1-5","issuer":"hub","valid":true,"whitelist":"ALLOWED_OFFLINE","last_updated":"2026-01-01T00:00:00Z"}');
INSERT INTO "ocpi_token" VALUES('hub DE-E01 APP_USER SERVER1-CP1-DRIVER6','hub',1,'SERVER1-CP1-DRIVER6','APP_USER','{"country_code":"DE","party_id":"E01","uid":"SERVER1-CP1-DRIVER6","type":"APP_USER","contract_id":"SERVER1-CP1-DRIVER6","issuer":"hub","valid":true,"whitelist":"ALLOWED_OFFLINE","last_updated":"2026-01-01T00:00:00Z"}');
INSERT INTO "ocpi_token" VALUES('provider DE-P00 RFID SERVER1-CP1-1','provider',1,'SERVER1-CP1-1','RFID','{"country_code":"DE","party_id":"P00","uid":"SERVER1-CP1-1","type":"RFID","contract_id":"SERVER1-CP1-1","issuer":"provider","valid":true,"whitelist":"ALLOWED","last_updated":"2026-01-01T00:00:00Z"}');
INSERT INTO "ocpi_token" VALUES('provider DE-P00 RFID SERVER1-CP1-2','provider',1,'SERVER1-CP1-2','RFID','{"country_code":"DE","party_id":"P00","uid":"SERVER1-CP1-2","type":"RFID","contract_id":"SERVER1-CP1-2","issuer":"provider","valid":true,"whitelist":"ALWAYS","last_updated":"2026-01-01T00:00:00Z"}');
INSERT INTO "ocpi_token" VALUES('provider DE-P00 APP_USER SERVER1-CP1-DRIVER3','provider',1,'SERVER1-CP1-DRIVER3','APP_USER','{"country_code":"DE","party_id":"P00","uid":"SERVER1-CP1-DRIVER3","type":"APP_USER","contract_id":"SERVER1-CP1-DRIVER3","issuer":"provider","valid":true,"whitelist":"ALLOWED_OFFLINE","last_updated":"2026-01-01T00:00:00Z"}');
INSERT INTO "ocpi_token" VALUES('provider DE-P00 RFID SERVER1-CP1-4','provider',1,'SERVER1-CP1-4','RFID','{"country_code":"DE","party_id":"P00","uid":"SERVER1-CP1-4","type":"RFID","contract_id":"SERVER1-CP1-4","issuer":"provider","valid":true,"whitelist":"NEVER","last_updated":"2026-01-01T00:00:00Z"}');
INSERT INTO "ocpi_token" VALUES('provider DE-P00 RFID SERVER1-CP1-7','provider',1,'SERVER1-CP1-7','RFID','{"country_code":"DE","party_id":"P00","uid":"SERVER1-CP1-7","type":"RFID","contract_id":"SERVER1-CP1-7","issuer":"provider","valid":false,"whitelist":"ALLOWED_OFFLINE","last_updated":"2026-01-01T00:00:00Z"}');
CREATE TABLE old_charge (
	ended_ms BIGINT NOT NULL, 
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	folded_driver VARCHAR NOT NULL, 
	id_tag VARCHAR, 
	started_ms BIGINT NOT NULL, 
	energy_wh BIGINT NOT NULL, 
	cost_minor BIGINT NOT NULL, 
	currency VARCHAR NOT NULL, 
	PRIMARY KEY (ended_ms, id)
)
 WITHOUT ROWID;
CREATE TABLE partner (
	id VARCHAR NOT NULL, 
	own TEXT, 
	theirs TEXT, 
	sent BIGINT NOT NULL, 
	sent_key VARCHAR NOT NULL, 
	sent_month VARCHAR NOT NULL, 
	received BIGINT NOT NULL, 
	received_key VARCHAR NOT NULL, 
	received_month VARCHAR NOT NULL, 
	has_keyed_groups BOOLEAN, 
	is_outside BOOLEAN, 
	PRIMARY KEY (id)
);
INSERT INTO "partner" VALUES('provider','{"accept_drivers":true,"send_drivers":false,"offline_cards_s":0,"time_zone":"UTC","company":null,"nodes":[]}','{"accept_drivers":false,"send_drivers":true,"offline_cards_s":0,"time_zone":"UTC","company":"provider","nodes":[]}',6,'server1.b9 1780272960009','2026-06',0,'','',NULL,1);
INSERT INTO "partner" VALUES('hub','{"accept_drivers":true,"send_drivers":false,"offline_cards_s":0,"time_zone":"UTC","company":null,"nodes":[]}','{"accept_drivers":false,"send_drivers":true,"offline_cards_s":0,"time_zone":"UTC","company":"hub","nodes":[]}',3,'server1.b6 1780272344684','2026-06',0,'','',NULL,1);
CREATE TABLE partner_authorization (
	id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	point_id VARCHAR, 
	until_ms BIGINT NOT NULL, 
	"key" VARCHAR, 
	trip_id VARCHAR, 
	currency VARCHAR, 
	price_per_kwh_minor BIGINT, 
	tariff_id VARCHAR, 
	from_ms BIGINT, 
	is_for_card BOOLEAN, 
	max_power_w BIGINT, 
	is_price_published BOOLEAN, 
	tariff_digest VARCHAR, 
	PRIMARY KEY (id)
);
CREATE TABLE partner_bill (
	id VARCHAR NOT NULL, 
	partner VARCHAR NOT NULL, 
	is_payable BOOLEAN NOT NULL, 
	sequence BIGINT NOT NULL, 
	month VARCHAR NOT NULL, 
	bill_id VARCHAR NOT NULL, 
	contract_id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	booking_id VARCHAR, 
	credits VARCHAR, 
	currency VARCHAR NOT NULL, 
	incl_minor BIGINT NOT NULL, 
	document TEXT, 
	tariff TEXT, 
	spent VARCHAR, 
	is_refused BOOLEAN NOT NULL, 
	dispute VARCHAR, 
	is_told BOOLEAN NOT NULL, 
	cancels VARCHAR, 
	ended_dispute VARCHAR, 
	cdr_location TEXT, 
	updated_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "partner_bill" VALUES('server1.b1 1780271574141','provider',0,1,'2026-05','server1.b1','CAK2DK3MVLSAK7MT2AIH@provider','server1.cp1-3','server1.cp1-3.s1-5',NULL,'EUR',98,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-3","evse_id":"NL*000*EF62B83344BE8","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780271574142);
INSERT INTO "partner_bill" VALUES('server1.b2 1780271585009','hub',0,1,'2026-05','server1.b2','CDTMKBGBRT3BCGFZHZH3@hub','server1.cp1-1','server1.cp1-1.s1-5',NULL,'EUR',108,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-1","evse_id":"NL*000*EA301B4964922","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780271585011);
INSERT INTO "partner_bill" VALUES('server1.b3 1780271837303','provider',0,2,'2026-05','server1.b3','CIIPWUU7N7BBIJM3VLRW@provider','server1.cp1-2','server1.cp1-2.s1-6',NULL,'EUR',71,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-2","evse_id":"NL*000*E357AD80A0F92","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780271837305);
INSERT INTO "partner_bill" VALUES('server1.b4 1780272024606','provider',0,3,'2026-06','server1.b4','CMZFOS4B2JHBETTRHJDF@provider','server1.cp1-3','server1.cp1-3.s1-16',NULL,'EUR',98,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-3","evse_id":"NL*000*EF62B83344BE8","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780272024608);
INSERT INTO "partner_bill" VALUES('server1.b5 1780272322303','hub',0,2,'2026-06','server1.b5','CZOHHKGOE56KN5CHEIMB@hub','server1.cp1-2','server1.cp1-2.s1-12',NULL,'EUR',47,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-2","evse_id":"NL*000*E357AD80A0F92","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780272322305);
INSERT INTO "partner_bill" VALUES('server1.b6 1780272344684','hub',0,3,'2026-06','server1.b6','C4BHSOKZUENHPED7XL5J@hub','server1.cp1-1','server1.cp1-1.s1-16',NULL,'EUR',52,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-1","evse_id":"NL*000*EA301B4964922","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780272344686);
INSERT INTO "partner_bill" VALUES('server1.b7 1780272712321','provider',0,4,'2026-06','server1.b7','C3R6R64CZY6WEQ4O45EQ@provider','server1.cp1-2','server1.cp1-2.s1-23',NULL,'EUR',57,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-2","evse_id":"NL*000*E357AD80A0F92","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780272712323);
INSERT INTO "partner_bill" VALUES('server1.b8 1780272764702','provider',0,5,'2026-06','server1.b8','CYCUO33QY5GMM653WF6U@provider','server1.cp1-1','server1.cp1-1.s1-23',NULL,'EUR',89,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-1","evse_id":"NL*000*EA301B4964922","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780272764704);
INSERT INTO "partner_bill" VALUES('server1.b9 1780272960009','provider',0,6,'2026-06','server1.b9','CGI5TBTOO3MPSNY2H2SM@provider','server1.cp1-3','server1.cp1-3.s1-22',NULL,'EUR',49,NULL,NULL,NULL,0,NULL,1,NULL,NULL,'{"id":"server1-cp1","address":"Wilgenkade 3","city":"Utrecht","country":"NLD","coordinates":{"latitude":"52.090000","longitude":"5.120000"},"evse_uid":"server1.cp1-3","evse_id":"NL*000*EF62B83344BE8","connector_id":"1","connector_standard":"IEC_62196_T2","connector_format":"SOCKET","connector_power_type":"AC_3_PHASE"}',1780272960011);
CREATE TABLE reading (
	session_id VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	register_wh BIGINT, 
	power_w INTEGER, 
	current_ma INTEGER, 
	soc INTEGER, 
	PRIMARY KEY (session_id, at_ms)
)
 WITHOUT ROWID;
INSERT INTO "reading" VALUES('server1.cp1-1.s1-16',1780272014683,46417980,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-16',1780272134683,46418103,3700,NULL,27);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-16',1780272254683,46418226,3700,NULL,28);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-16',1780272344683,46418319,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-23',1780272584699,46418319,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-23',1780272704699,46419052,22000,NULL,43);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-23',1780272764699,46419419,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-5',1780271340010,46416483,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-5',1780271460010,46417216,22000,NULL,22);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-5',1780271580010,46417949,22000,NULL,26);
INSERT INTO "reading" VALUES('server1.cp1-1.s1-5',1780271585005,46417980,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-12',1780272077305,46427223,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-12',1780272197305,46427346,3700,NULL,54);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-12',1780272317305,46427470,3700,NULL,55);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-12',1780272322301,46427475,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-23',1780272562319,46427475,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-23',1780272682319,46427841,11000,NULL,56);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-23',1780272712319,46427933,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-6',1780271597294,46426490,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-6',1780271717294,46426856,11000,NULL,70);
INSERT INTO "reading" VALUES('server1.cp1-2.s1-6',1780271837294,46427223,11000,NULL,72);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-16',1780271814601,46437780,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-16',1780271934601,46438513,22000,NULL,73);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-16',1780272024601,46439063,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-22',1780272679712,46439063,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-22',1780272799712,46439187,3700,NULL,8);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-22',1780272919712,46439310,3700,NULL,9);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-22',1780272960000,46439351,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-5',1780271364127,46436497,NULL,NULL,NULL);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-5',1780271484127,46437230,22000,NULL,59);
INSERT INTO "reading" VALUES('server1.cp1-3.s1-5',1780271574131,46437780,NULL,NULL,NULL);
CREATE TABLE reservation (
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	start_ms BIGINT NOT NULL, 
	end_ms BIGINT NOT NULL, 
	released_ms BIGINT, 
	trip_id VARCHAR, 
	trip_stop INTEGER, 
	trip_points TEXT, 
	idempotency_key VARCHAR, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	extended BOOLEAN NOT NULL, 
	reason VARCHAR, 
	created_ms BIGINT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	open_ended BOOLEAN, 
	departure_ms BIGINT, 
	wanted_wh BIGINT, 
	tariff_id VARCHAR, 
	time_zone VARCHAR, 
	entry_id VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "reservation" VALUES('server1.p1.r1-2','server1.p1','driver-1','CANCELED',1780272892723,1780275409650,1780271414904,NULL,NULL,NULL,'3-1-1',49,'EUR',0,'driver',1780271331533,1,3,0,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-1.r1-4','server1.cp1-1','CDTMKBGBRT3BCGFZHZH3@hub','FULFILLED',1780271340000,1780278540000,1780271585009,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780271340000,1,12,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-3.r1-4','server1.cp1-3','CAK2DK3MVLSAK7MT2AIH@provider','FULFILLED',1780271340000,1780278540000,1780271574129,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780271340000,1,11,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-2.r1-5','server1.cp1-2','CIIPWUU7N7BBIJM3VLRW@provider','FULFILLED',1780271597305,1780278797305,1780271837303,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780271597305,1,9,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-3.r1-15','server1.cp1-3','CMZFOS4B2JHBETTRHJDF@provider','FULFILLED',1780271814610,1780279014610,1780272024606,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780271814610,1,18,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-1.r1-15','server1.cp1-1','C4BHSOKZUENHPED7XL5J@hub','FULFILLED',1780272014692,1780279214692,1780272344684,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780272014692,1,19,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-2.r1-11','server1.cp1-2','CZOHHKGOE56KN5CHEIMB@hub','FULFILLED',1780272077294,1780279277294,1780272322303,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780272077294,1,19,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-2.r1-22','server1.cp1-2','C3R6R64CZY6WEQ4O45EQ@provider','FULFILLED',1780272562326,1780279762326,1780272712321,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780272562326,1,25,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-1.r1-22','server1.cp1-1','CYCUO33QY5GMM653WF6U@provider','FULFILLED',1780272584708,1780279784708,1780272764702,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780272584708,1,25,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.p1.r1-4','server1.p1','driver-0','RESERVED',1780275196390,1780276465014,NULL,NULL,NULL,NULL,'3-0-1',49,'EUR',0,NULL,1780272649220,1,4,0,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.cp1-3.r1-21','server1.cp1-3','CGI5TBTOO3MPSNY2H2SM@provider','FULFILLED',1780272679725,1780279879725,1780272960009,NULL,NULL,NULL,NULL,49,'EUR',0,'driver',1780272679725,1,25,1,NULL,NULL,'server1.public.v1',NULL,NULL);
INSERT INTO "reservation" VALUES('server1.p1.r1-5','server1.p1','aftermath-server1','CANCELED',1780280269183,1780280569183,1780273069190,NULL,NULL,NULL,'3-aftermath-server1-reserve',49,'EUR',0,'driver',1780273069183,1,6,0,NULL,NULL,'server1.public.v1',NULL,NULL);
CREATE TABLE retention (
	id VARCHAR NOT NULL, 
	removed_ver BIGINT NOT NULL, 
	archived_ver BIGINT NOT NULL, 
	file VARCHAR NOT NULL, 
	until_ms BIGINT NOT NULL, 
	station_event_id BIGINT NOT NULL, 
	clock_ms BIGINT NOT NULL, 
	jumped_ms BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE sent_mail (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	booking_id VARCHAR NOT NULL, 
	sent_ms BIGINT NOT NULL, 
	is_refused BOOLEAN NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE session (
	id VARCHAR NOT NULL, 
	point_id VARCHAR NOT NULL, 
	reservation_id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	started_ms BIGINT NOT NULL, 
	ended_ms BIGINT, 
	energy_wh BIGINT NOT NULL, 
	cost_minor BIGINT NOT NULL, 
	price_per_kwh_minor INTEGER NOT NULL, 
	currency VARCHAR NOT NULL, 
	max_power_w INTEGER NOT NULL, 
	max_energy_wh BIGINT, 
	metered_ms BIGINT, 
	reason VARCHAR, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	implausible_wh BIGINT, 
	station_id VARCHAR, 
	transaction_id VARCHAR, 
	id_tag VARCHAR, 
	stop_reason VARCHAR, 
	meter_start_wh BIGINT, 
	meter_stop_wh BIGINT, 
	meter_peak_wh BIGINT, 
	start_key VARCHAR, 
	departure_ms BIGINT, 
	wanted_wh BIGINT, 
	tariff_id VARCHAR, 
	time_zone VARCHAR, 
	idle_since_ms BIGINT, 
	idle_fee_from_ms BIGINT, 
	reserved_ms BIGINT, 
	curve TEXT, 
	states TEXT, 
	lag_ms BIGINT, 
	is_lag_steady BOOLEAN, 
	PRIMARY KEY (id)
);
INSERT INTO "session" VALUES('server1.cp1-1.s1-5','server1.cp1-1','server1.cp1-1.r1-4','CDTMKBGBRT3BCGFZHZH3@hub','COMPLETED',1780271340000,1780271585005,1497,108,49,'EUR',22000,NULL,1780271585005,'driver',1,12,NULL,'server1-cp1','921249748','APPVYJKML4OPCFGN','EVDisconnected',46416483,46417980,NULL,'c630bf531eecd71e',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780271460010,733],[1780271580010,1466],[1780271585005,1497]]','[[1780271340000,"paused"],[1780271340010,"charging"]]',NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-3.s1-5','server1.cp1-3','server1.cp1-3.r1-4','CAK2DK3MVLSAK7MT2AIH@provider','COMPLETED',1780271340000,1780271574129,1283,98,49,'EUR',22000,NULL,1780271574131,'driver',1,12,NULL,'server1-cp1','1900341493','APP3RRLJ4PH7IGDV','Remote',46436497,46437780,NULL,'415863206792ca51',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780271484127,733],[1780271574131,1283]]','[[1780271340000,"paused"],[1780271364127,"charging"]]',NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-2.s1-6','server1.cp1-2','server1.cp1-2.r1-5','CIIPWUU7N7BBIJM3VLRW@provider','COMPLETED',1780271597294,1780271837294,733,71,49,'EUR',22000,NULL,1780271837294,'driver',1,9,NULL,'server1-cp1','231611541','SERVER1-CP1-4','EVDisconnected',46426490,46427223,NULL,'020847764896040b',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780271717294,366],[1780271837294,733]]',NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-3.s1-16','server1.cp1-3','server1.cp1-3.r1-15','CMZFOS4B2JHBETTRHJDF@provider','COMPLETED',1780271814601,1780272024601,1283,98,49,'EUR',22000,NULL,1780272024601,'driver',1,18,NULL,'server1-cp1','376535882','SERVER1-CP1-2','Local',46437780,46439063,NULL,'040f27476c3eef8b',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780271934601,733],[1780272024601,1283]]',NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-1.s1-16','server1.cp1-1','server1.cp1-1.r1-15','C4BHSOKZUENHPED7XL5J@hub','COMPLETED',1780272014683,1780272344683,339,52,49,'EUR',22000,NULL,1780272344683,'driver',1,19,NULL,'server1-cp1','993217530','SERVER1-CP1-5','EVDisconnected',46417980,46418319,NULL,'7c5ef086b9944efe',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780272134683,123],[1780272254683,246],[1780272344683,339]]',NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-2.s1-12','server1.cp1-2','server1.cp1-2.r1-11','CZOHHKGOE56KN5CHEIMB@hub','COMPLETED',1780272077294,1780272322301,252,47,49,'EUR',22000,NULL,1780272322301,'driver',1,19,NULL,'server1-cp1','1617910376','APPKUN2Q4IHF2OZS','EVDisconnected',46427223,46427475,NULL,'6cf76b9a4152404f',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780272197305,123],[1780272317305,247],[1780272322301,252]]','[[1780272077294,"paused"],[1780272077305,"charging"]]',NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-2.s1-23','server1.cp1-2','server1.cp1-2.r1-22','C3R6R64CZY6WEQ4O45EQ@provider','COMPLETED',1780272562319,1780272712319,458,57,49,'EUR',22000,NULL,1780272712319,'driver',1,25,NULL,'server1-cp1','293751414','SERVER1-CP1-1','Local',46427475,46427933,NULL,'1a4c527f258ab18c',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780272682319,366],[1780272712319,458]]',NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-1.s1-23','server1.cp1-1','server1.cp1-1.r1-22','CYCUO33QY5GMM653WF6U@provider','COMPLETED',1780272584699,1780272764699,1100,89,49,'EUR',22000,NULL,1780272764699,'driver',1,25,NULL,'server1-cp1','294357149','SERVER1-CP1-2','Local',46418319,46419419,NULL,'718e93bb08e1327c',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780272704699,733],[1780272764699,1100]]',NULL,NULL,NULL);
INSERT INTO "session" VALUES('server1.cp1-3.s1-22','server1.cp1-3','server1.cp1-3.r1-21','CGI5TBTOO3MPSNY2H2SM@provider','COMPLETED',1780272679712,1780272960000,288,49,49,'EUR',22000,NULL,1780272960000,'driver',1,25,NULL,'server1-cp1','605877089','SERVER1-CP1-4','EVDisconnected',46439063,46439351,NULL,'b21a6205aecce8a3',NULL,NULL,'server1.public.v1',NULL,NULL,NULL,NULL,'[[1780272799712,124],[1780272919712,247],[1780272960000,288]]',NULL,NULL,NULL);
CREATE TABLE signed_value (
	session_id VARCHAR NOT NULL, 
	digest VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	context VARCHAR, 
	data VARCHAR NOT NULL, 
	station_key VARCHAR, 
	operator_keys VARCHAR, 
	PRIMARY KEY (session_id, digest)
);
CREATE TABLE site (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	time_zone VARCHAR, 
	voltage_v INTEGER NOT NULL, 
	limit_w BIGINT, 
	limit_a FLOAT, 
	circuits TEXT NOT NULL, 
	points TEXT NOT NULL, 
	scheduler VARCHAR NOT NULL, 
	period_s INTEGER NOT NULL, 
	min_power_w INTEGER, 
	schedule TEXT NOT NULL, 
	load TEXT NOT NULL, 
	solar TEXT NOT NULL, 
	meter TEXT, 
	prices TEXT NOT NULL, 
	grid_limits TEXT NOT NULL, 
	file_digest VARCHAR, 
	tariff VARCHAR, 
	PRIMARY KEY (id)
);
CREATE TABLE station (
	id VARCHAR NOT NULL, 
	registration VARCHAR NOT NULL, 
	connectors TEXT NOT NULL, 
	protocol VARCHAR, 
	vendor VARCHAR, 
	model VARCHAR, 
	serial VARCHAR, 
	firmware VARCHAR, 
	password_hash VARCHAR, 
	next_password_hash VARCHAR, 
	last_seen_ms BIGINT, 
	created_ms BIGINT NOT NULL, 
	certificate_name VARCHAR, 
	pending TEXT, 
	inoperative TEXT, 
	lenient BOOLEAN, 
	unassigned TEXT, 
	app_tags TEXT, 
	meter_keys TEXT, 
	withdrawal BIGINT, 
	shown_after TEXT, 
	PRIMARY KEY (id)
)
 WITHOUT ROWID;
INSERT INTO "station" VALUES('server1-cp1','ACCEPTED','[{"connector":1,"point_id":"server1.cp1-1"},{"connector":2,"point_id":"server1.cp1-2"},{"connector":3,"point_id":"server1.cp1-3"}]','ocpp1.6','Recarga','Simulated charger','server1-cp1','1.0.0',NULL,NULL,1780272960017,1780271040100,NULL,'[]','[]',0,'[]','[{"id_tag":"APPVYJKML4OPCFGN","driver_id":"CDTMKBGBRT3BCGFZHZH3@hub","point_id":"server1.cp1-1","reservation_id":"server1.cp1-1.r1-4","started_ms":1780271340002,"transaction_id":"921249748"},{"id_tag":"APP3RRLJ4PH7IGDV","driver_id":"CAK2DK3MVLSAK7MT2AIH@provider","point_id":"server1.cp1-3","reservation_id":"server1.cp1-3.r1-4","started_ms":1780271340002,"transaction_id":"1900341493"},{"id_tag":"APPKUN2Q4IHF2OZS","driver_id":"CZOHHKGOE56KN5CHEIMB@hub","point_id":"server1.cp1-2","reservation_id":"server1.cp1-2.r1-11","started_ms":1780272077299,"transaction_id":"1617910376"}]',NULL,0,NULL);
CREATE TABLE station_event (
	id INTEGER NOT NULL, 
	station_id VARCHAR NOT NULL, 
	kind VARCHAR NOT NULL, 
	code VARCHAR NOT NULL, 
	at_ms BIGINT NOT NULL, 
	last_ms BIGINT NOT NULL, 
	count BIGINT NOT NULL, 
	connector INTEGER, 
	id_tag VARCHAR, 
	detail VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "station_event" VALUES(4294967297,'server1-cp1','connection','connected',1780271100390,1780271100390,1,NULL,NULL,NULL);
INSERT INTO "station_event" VALUES(4294967299,'server1-cp1','boot','booted',1780271100393,1780271100393,1,NULL,NULL,'Recarga, Simulated charger, 1.0.0');
INSERT INTO "station_event" VALUES(4294967300,'server1-cp1','connection','disconnected',1780272960017,1780272960017,1,NULL,NULL,NULL);
CREATE TABLE station_online (
	id INTEGER NOT NULL, 
	station_id VARCHAR NOT NULL, 
	epoch BIGINT NOT NULL, 
	from_ms BIGINT NOT NULL, 
	resumed_ms BIGINT NOT NULL, 
	gaps_ms BIGINT NOT NULL, 
	to_ms BIGINT, 
	PRIMARY KEY (id)
);
INSERT INTO "station_online" VALUES(4294967298,'server1-cp1',1,1780271100390,1780271100390,0,1780272960017);
CREATE TABLE tariff (
	id VARCHAR NOT NULL, 
	name VARCHAR NOT NULL, 
	version INTEGER NOT NULL, 
	definition TEXT, 
	groups TEXT NOT NULL, 
	short_form TEXT, 
	created_ms BIGINT NOT NULL, 
	created_by VARCHAR, 
	file_digest VARCHAR, 
	PRIMARY KEY (id)
);
INSERT INTO "tariff" VALUES('server1.public.v1','public',1,'{"currency":"EUR","tax_included":"YES","elements":[{"price_components":[{"type":"ENERGY","price":0.49,"vat":21,"step_size":1},{"type":"FLAT","price":0.35,"vat":21,"step_size":1}]}]}','[]','{"currency": "EUR", "energy": 0.49, "start_fee": 0.35, "vat": 21, "tax_included": true}',1780271040000,NULL,'b46d6f76319c2a71');
CREATE TABLE trip (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	status VARCHAR NOT NULL, 
	idempotency_key VARCHAR NOT NULL, 
	fingerprint VARCHAR NOT NULL, 
	wanted TEXT NOT NULL, 
	stops TEXT NOT NULL, 
	reason VARCHAR, 
	failed_stop INTEGER, 
	created_ms BIGINT NOT NULL, 
	decided_ms BIGINT, 
	settled BOOLEAN NOT NULL, 
	cancel_asked BOOLEAN NOT NULL, 
	outcomes TEXT NOT NULL, 
	epoch BIGINT NOT NULL, 
	seq BIGINT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE TABLE waiting_entry (
	id VARCHAR NOT NULL, 
	driver_id VARCHAR NOT NULL, 
	site_id VARCHAR, 
	point_id VARCHAR, 
	connector VARCHAR, 
	start_ms BIGINT, 
	end_ms BIGINT, 
	duration_s INTEGER, 
	departure_ms BIGINT, 
	wanted_wh BIGINT, 
	wait_until_ms BIGINT NOT NULL, 
	status VARCHAR NOT NULL, 
	reason VARCHAR, 
	reservation_id VARCHAR, 
	created_ms BIGINT NOT NULL, 
	ended_ms BIGINT, 
	epoch BIGINT NOT NULL, 
	number BIGINT NOT NULL, 
	first_ver BIGINT NOT NULL, 
	last_ver BIGINT, 
	PRIMARY KEY (id)
);
CREATE TABLE webhook_message (
	id VARCHAR NOT NULL, 
	number BIGINT NOT NULL, 
	receiver VARCHAR NOT NULL, 
	created_ms BIGINT NOT NULL, 
	body TEXT NOT NULL, 
	PRIMARY KEY (id)
);
CREATE INDEX bill_card ON bill (id_tag, issued_ms) WHERE id_tag IS NOT NULL;
CREATE INDEX bill_driver ON bill (driver_id, issued_ms);
CREATE INDEX bill_ended ON bill (ended_ms, number, currency, kind, energy_wh, excl_minor, incl_minor, site_id, folded_driver, started_ms);
CREATE INDEX bill_issued ON bill (issued_ms, number, currency, kind, energy_wh, excl_minor, incl_minor);
CREATE INDEX bill_point ON bill (point_id, issued_ms);
CREATE UNIQUE INDEX bill_replaces ON bill (replaces) WHERE replaces IS NOT NULL;
CREATE INDEX bill_session ON bill (session_id);
CREATE INDEX bill_site ON bill (site_id, issued_ms, number, ended_ms, currency, kind, energy_wh, excl_minor, incl_minor) WHERE site_id IS NOT NULL;
CREATE INDEX driver_group_version ON driver_group (name, version);
CREATE UNIQUE INDEX idempotency_key_key ON idempotency_key ("key");
CREATE INDEX invitation_expires ON invitation (expires_ms);
CREATE INDEX journal_settings ON journal (point_id, ver) WHERE type in ('point.created', 'point.changed');
CREATE INDEX ocpi_pass_card ON ocpi_pass (id_tag, is_open);
CREATE INDEX ocpi_session_pass ON ocpi_session (pass_id);
CREATE INDEX ocpi_session_unsettled ON ocpi_session (partner) WHERE not is_settled;
CREATE INDEX ocpi_session_updated ON ocpi_session (partner, updated_ms);
CREATE INDEX ocpi_token_registration ON ocpi_token (partner, registration);
CREATE INDEX ocpi_token_uid ON ocpi_token (uid);
CREATE UNIQUE INDEX old_charge_id ON old_charge (id);
CREATE INDEX partner_authorization_contract ON partner_authorization (contract_id, until_ms);
CREATE INDEX partner_authorization_open ON partner_authorization (until_ms) WHERE point_id is null;
CREATE INDEX partner_bill_bill ON partner_bill (bill_id);
CREATE INDEX partner_bill_contract ON partner_bill (contract_id, point_id);
CREATE INDEX partner_bill_disputed ON partner_bill (partner) WHERE dispute is not null or ended_dispute is not null;
CREATE INDEX partner_bill_month ON partner_bill (partner, is_payable, month, sequence);
CREATE INDEX partner_bill_sequence ON partner_bill (partner, is_payable, sequence);
CREATE INDEX partner_bill_untold ON partner_bill (partner) WHERE not is_told;
CREATE INDEX reservation_driver ON reservation (driver_id, created_ms, id, status);
CREATE INDEX reservation_in_force ON reservation (created_ms) WHERE status in ('ACTIVE', 'PENDING', 'RESERVED');
CREATE INDEX reservation_trip ON reservation (trip_id) WHERE trip_id IS NOT NULL;
CREATE INDEX session_driver ON session (driver_id, started_ms, id, status);
CREATE INDEX session_ended ON session (ended_ms);
CREATE INDEX session_not_completed ON session (id) WHERE status <> 'COMPLETED';
CREATE INDEX session_open ON session (point_id) WHERE station_id IS NOT NULL AND stop_reason IS NULL;
CREATE INDEX session_point ON session (point_id, started_ms, id);
CREATE INDEX session_transaction ON session (station_id, transaction_id) WHERE station_id IS NOT NULL;
CREATE INDEX station_event_kind ON station_event (kind, id);
CREATE INDEX station_event_station ON station_event (station_id, kind, id);
CREATE INDEX station_online_station ON station_online (station_id, id);
CREATE INDEX tariff_version ON tariff (name, version);
CREATE INDEX trip_driver ON trip (driver_id, created_ms, id);
CREATE INDEX trip_under_way ON trip (id) WHERE settled IS 0 OR cancel_asked IS 1;
CREATE INDEX waiting_entry_driver ON waiting_entry (driver_id);
CREATE INDEX waiting_entry_open ON waiting_entry (epoch, number) WHERE status = 'WAITING';
COMMIT;
